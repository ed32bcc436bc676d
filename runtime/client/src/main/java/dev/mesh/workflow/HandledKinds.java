package dev.mesh.workflow;

import dev.mesh.json.modules.ValueLog;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.TaskHandler;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apiguardian.api.API;

/** The kinds that this JVM handles. Warns where a handler or a policy will be passed over. */
@API(status = API.Status.INTERNAL)
public final class HandledKinds {
  private static final System.Logger LOG = System.getLogger(Kind.class.getName());
  private static final int MAX_KINDS = 10_000;
  private static final List<Object> DEFAULTS = policyOf(Kind.of("any", Void.class, Void.class));

  /** The policy of each kind's latest handler; empty for a handler without a typed kind. */
  private static final Map<String, List<Object>> POLICIES = new ConcurrentHashMap<>();

  /**
   * A handler whose annotation declares its kind, apart from the {@link Kind} of its submitters.
   */
  private record Annotated(String method, Optional<? extends Kind<?, ?>> kind) {
    /** Returns the attribute that the annotation needs to agree with a submitter. */
    Optional<String> lacks(Kind<?, ?> wanted) {
      if (wanted.isJob() && kind.filter(Kind::isJob).isEmpty()) {
        return Optional.of("job");
      } else if (wanted.waitsForFix() && kind.filter(Kind::waitsForFix).isEmpty()) {
        return Optional.of(wanted.isJob() ? "waitForFix" : "workflow");
      }
      return Optional.of("exact")
          .filter(any -> wanted.isExact() && kind.filter(Kind::isExact).isEmpty());
    }
  }

  private static final Map<String, Annotated> ANNOTATED = new ConcurrentHashMap<>();

  private HandledKinds() {}

  /** Notes that the handler which was just registered is an annotated method. */
  public static void addAnnotated(String name, String method, Optional<? extends Kind<?, ?>> kind) {
    if (ANNOTATED.size() < MAX_KINDS) {
      ANNOTATED.put(name, new Annotated(method, kind));
    }
  }

  /** Notes that the application has registered a handler. */
  public static void add(String kind, TaskHandler handler) {
    ANNOTATED.remove(kind);
    if (BuiltInKinds.has(kind)) {
      LOG.log(
          Level.WARNING,
          "''{0}'' is a built-in kind, so peers may run its tasks without your handler; choose another name",
          kind);
    }
    if (POLICIES.size() < MAX_KINDS || POLICIES.containsKey(kind)) {
      POLICIES.put(kind, handler instanceof KindHandler<?, ?> it ? policyOf(it.kind()) : List.of());
    }
  }

  /** Warns once of a submitter's kind that names a policy which its handler does not have. */
  static void checkPolicy(Kind<?, ?> kind) {
    Optional<Annotated> annotated = Optional.ofNullable(ANNOTATED.get(kind.name()));
    Optional<String> lacking = annotated.flatMap(it -> it.lacks(kind));
    if (lacking.isPresent() && ValueLog.isNew("the policy of " + kind.name())) {
      LOG.log(
          Level.WARNING,
          "the handler {0} contradicts the Kind with which a task of ''{1}'' is made, and only the handler counts; add {2} = true to its @MeshHandler",
          annotated.orElseThrow().method(),
          kind.name(),
          lacking.get());
    }
    List<Object> handled = POLICIES.get(kind.name());
    List<Object> named = policyOf(kind);
    for (int i = 0; handled != null && i < named.size(); i++) {
      boolean isIgnored =
          !named.get(i).equals(DEFAULTS.get(i))
              && (handled.isEmpty() || !named.get(i).equals(handled.get(i)));
      if (isIgnored && ValueLog.isNew("the policy of " + kind.name())) {
        LOG.log(
            Level.WARNING,
            "a task of kind ''{0}'' is made with a Kind whose policy is ignored, because only that of its handler counts; set the policy where the handler is registered, as in @MeshHandler(retries = 0), or on the task",
            kind.name());
      }
    }
  }

  private static List<Object> policyOf(Kind<?, ?> kind) {
    return List.of(
        kind.retries(),
        kind.backoff(),
        kind.permanent(),
        kind.timeout(),
        kind.concurrency(),
        kind.keepAlive(),
        kind.waitsForFix() && kind.undoGrace().equals(Kind.WORKFLOW_GRACE)
            ? Duration.ZERO
            : kind.undoGrace(),
        kind.waitsForFix(),
        kind.retention(),
        kind.isOnlyState());
  }
}
