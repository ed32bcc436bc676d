package dev.mesh.http.access;

import dev.mesh.client.operator.TokenScope;
import dev.mesh.http.api.Problem;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.Turns;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The names and the kinds that a scoped token may use. These rules need nothing from the mesh;
 * {@code Reach} has those that do. The checks throw a {@link Problem}. Immutable.
 *
 * <p>A name belongs to the team before its first dot. Ids that the mesh derives only append to
 * their origin, so children, clean-ups and the runs of schedules have the same team. A token
 * without a team owns the names that have none.
 */
public record Scope(TokenScope limits) {
  private static final Pattern TEAM = Pattern.compile("[A-Za-z0-9]{1,30}");
  private static final Pattern WITH_TEAM = Pattern.compile("[A-Za-z0-9]+\\.");
  private static final Pattern HOST = Pattern.compile("[A-Za-z0-9.:\\[\\]-]{1,253}");
  private static final Pattern RANDOM_ID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
  private static final int MAX_NAMES = 100;

  /** The built-in kinds that touch nothing but their own task. */
  private static final Set<String> HARMLESS_KINDS = Set.of("echo", "sleep");

  /**
   * Returns the scope that an operator has asked for; empty if that limits nothing.
   *
   * @throws Problem if a name is invalid, or would let the token leave its scope
   */
  public static Optional<Scope> of(TokenScope limits) {
    if (limits.equals(TokenScope.NONE)) {
      return Optional.empty();
    } else if (limits.team().isEmpty() && limits.onlyKinds().isEmpty()) {
      throw Problem.invalid(
          "a token without a team and without 'onlyKinds' may start and notify all; give it one of these");
    }
    limits.team().ifPresent(Scope::checkTeam);
    Scope scope = new Scope(limits);
    checkEach(limits.onlyKinds(), scope::checkWorkersKind);
    checkEach(limits.mayStart(), Scope::checkOffered);
    checkEach(limits.mayNotify(), Scope::checkHost);
    return Optional.of(scope);
  }

  private static void checkTeam(String team) {
    if (!TEAM.matcher(team).matches() || team.equals("mesh")) {
      throw Problem.invalid(
          "'%.100s' cannot be the name of a team; use 1 to 30 letters and digits, but not 'mesh'"
              .formatted(team));
    }
  }

  private static void checkEach(List<String> names, Consumer<String> check) {
    if (names.size() > MAX_NAMES) {
      throw Problem.invalid(
          "the scope has a list of %d names; give at most %d".formatted(names.size(), MAX_NAMES));
    }
    names.forEach(check);
  }

  private void checkWorkersKind(String kind) {
    checkOffered(kind);
    if (hasTeam() && !owns(kind)) {
      throw Problem.invalid(
          "the kind '%s' is not of the token's team; write '%s%s'".formatted(kind, prefix(), kind));
    }
  }

  private static void checkOffered(String kind) {
    if (Task.checkKind(kind).startsWith("mesh.")
        || (BuiltInKinds.has(kind) && !HARMLESS_KINDS.contains(kind))) {
      throw Problem.invalid(
          "the built-in kind '%s' reaches beyond any scope; leave it out, or make a token without a scope"
              .formatted(kind));
    }
  }

  private static void checkHost(String host) {
    if (!HOST.matcher(host).matches() || host.matches("[^:]*:\\d+")) {
      throw Problem.invalid(
          "'%.100s' is not the name of a host; write it like hooks.example.org".formatted(host));
    }
  }

  // ---- names

  public boolean hasTeam() {
    return limits.team().isPresent();
  }

  /** Returns the beginning of the token's names; empty text without a team. */
  public String prefix() {
    return limits.team().map(it -> it + ".").orElse("");
  }

  public boolean owns(String name) {
    return hasTeam()
        ? name.startsWith(prefix()) && name.length() > prefix().length()
        : !WITH_TEAM.matcher(name).lookingAt();
  }

  /** Returns a name that the token owns. {@code what} is like "the key". */
  public String checkName(String what, String name) {
    if (!owns(name)) {
      throw refusal(what, name);
    }
    return name;
  }

  /** Returns the refusal of a name that the token does not own. */
  public Problem refusal(String what, String name) {
    return Problem.forbidden(
        hasTeam()
            ? "%s '%.200s' is outside your token's team; begin it with '%s'"
                .formatted(what, name, prefix())
            : "%s '%.200s' may belong to a team, and your token has none; use a name without a dot after its first word"
                .formatted(what, name));
  }

  /**
   * Puts the team in front of an id that begins with a UUID, as the libraries do at a submission. A
   * program may still know its task by the UUID alone. Returns any other id as it is.
   */
  public String withTeam(String id) {
    return RANDOM_ID.matcher(id).lookingAt() ? prefix() + id : id;
  }

  /** Returns the prefix for a list that has only the token's names. */
  public String narrow(String wanted) {
    if (!wanted.startsWith(prefix()) && !prefix().startsWith(wanted)) {
      throw refusal("the prefix", wanted);
    }
    return wanted.startsWith(prefix()) ? wanted : prefix();
  }

  // ---- kinds

  /** Returns whether the token works only with the tasks of some kinds. */
  public boolean isLimitedToKinds() {
    return !limits.onlyKinds().isEmpty();
  }

  /** Refuses a token that is limited to kinds, because the call is about more than such tasks. */
  public Scope checkWholeTeam() {
    if (isLimitedToKinds()) {
      throw Problem.forbidden(
          "your token works only with single tasks of the kinds %s; ask for one without --only-kinds"
              .formatted(limits.onlyKinds()));
    }
    return this;
  }

  public boolean mayClaim(String kind) {
    return isLimitedToKinds() ? limits.onlyKinds().contains(kind) : owns(kind);
  }

  public void checkClaim(String kind) {
    if (!mayClaim(kind)) {
      throw isLimitedToKinds()
          ? Problem.forbidden(
              "your token does not work on the kind '%.100s'; use %s, or ask for another token"
                  .formatted(kind, limits.onlyKinds()))
          : refusal("the kind", kind);
    }
  }

  public boolean mayStart(String kind) {
    return mayClaim(kind)
        || limits.mayStart().contains(kind)
        || (!isLimitedToKinds() && HARMLESS_KINDS.contains(kind));
  }

  public void checkStart(String kind) {
    if (!mayStart(kind)) {
      throw Problem.forbidden(
          "your token may not start the kind '%.100s'; use %s, or ask for a token with --may-start"
              .formatted(
                  kind,
                  isLimitedToKinds()
                      ? limits.onlyKinds()
                      : "one that begins with '" + prefix() + "'"));
    }
  }

  // ---- tasks

  /**
   * Returns whether the token may cancel, retry and signal a task. A worker decides the outcome of
   * the tasks that it may claim anyway. The inner children of another team's workflow have this
   * team's id, and a signal to them could pass for an approval.
   */
  public boolean mayChange(String id, String kind) {
    boolean isOfOtherTeam = WITH_TEAM.matcher(kind).lookingAt() && !kind.startsWith("mesh.");
    boolean isInner = isOfOtherTeam && isDerived(id);
    return mayClaim(kind) || (owns(id) && (mayStart(kind) || !(isLimitedToKinds() || isInner)));
  }

  /** Returns whether an id may be that of a child. */
  public static boolean isDerived(String id) {
    return id.indexOf(':') >= 0;
  }

  /** Returns whether the token may read a task. */
  public boolean mayRead(String id, String kind) {
    return mayChange(id, kind) || (owns(id) && !isLimitedToKinds());
  }

  /** Checks the names by which a new task shares something with other tasks, except for ids. */
  public void checkShared(Task task) {
    Turns turns = task.metadata().turns();
    Relations relations = task.relations();
    turns.key().ifPresent(it -> checkName("the key", it));
    turns.tenant().ifPresent(it -> checkName("the tenant", it));
    relations.group().ifPresent(it -> checkName("the group", it));
    Stream.concat(relations.limit().stream(), turns.limits().stream())
        .forEach(it -> checkName("the limit", it.key()));
    relations.notifyUrl().map(URI::getHost).ifPresent(this::checkNotify);
  }

  /** One secret signs all notifications, so their receivers cannot tell the teams apart. */
  private void checkNotify(String host) {
    if (limits.mayNotify().stream().noneMatch(host::equalsIgnoreCase)) {
      throw Problem.forbidden(
          "your token may not notify the host '%.260s'; ask for a token with --may-notify"
              .formatted(host));
    }
  }
}
