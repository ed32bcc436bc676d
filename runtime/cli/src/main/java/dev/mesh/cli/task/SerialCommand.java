package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.json.Answers;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeNotes;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code mesh serial}, {@code mesh skip} and {@code mesh tenants}: the keys and the tenants of
 * tasks.
 */
@Command(
    name = "serial",
    description =
        "Show the state, the head and the queue of a task's key. Without KEY: list the blocked keys, or the keys that the options select.")
public final class SerialCommand implements Runnable {

  @Mixin private ClientOptions mesh;

  @Parameters(
      arity = "0..1",
      paramLabel = "KEY",
      description = "The key, as given to --serial-key.")
  private String key;

  @Mixin private KeyListOptions list;

  @Option(names = "--delete-state", description = "Delete the state of KEY, which must be idle.")
  private boolean deletesState;

  @Option(
      names = "--state-version",
      paramLabel = "N",
      description = "With --delete-state: only if the state still has this version from a list.")
  private Long version;

  @Override
  public void run() {
    if (key != null && list.isGiven()) {
      throw CliException.wrongUsage(
          "the options of a list take no KEY; for keys that begin with it, give --prefix " + key);
    } else if ((deletesState && key == null) || (version != null && !deletesState)) {
      throw CliException.wrongUsage("to delete a state, give KEY and --delete-state");
    } else if (deletesState) {
      deleteState();
    } else if (list.isGiven()) {
      Reply<KeyPage> page = mesh.tasks().keys(list.toSearch());
      mesh.print(page.json(), KeyListOptions.textOf(page.value()));
    } else if (key == null) {
      Reply<Answers.BlockedKeys> blocked = mesh.tasks().blockedKeys();
      mesh.print(blocked.json(), textOf(blocked.value()));
    } else {
      Reply<KeyStatus> found = mesh.tasks().key(key);
      mesh.print(found.json(), textOf(found.value()));
    }
  }

  private void deleteState() {
    long wanted = version != null ? version : presentVersion();
    mesh.print(mesh.tasks().deleteKeyState(key, wanted), "key " + key + " has no state now");
  }

  /** A key is the first of those that begin with it. */
  private long presentVersion() {
    KeySearch first = KeySearch.all().prefix(Task.checkKey(key)).limit(1);
    return mesh.tasks().keys(first).value().keys().stream()
        .filter(it -> it.key().equals(key))
        .mapToLong(KeyPage.Entry::stateVersion)
        .findFirst()
        .orElse(0);
  }

  private static String textOf(Answers.BlockedKeys blocked) {
    Table table = new Table("key", "failed head");
    blocked.keys().forEach(it -> table.row(it.key(), it.head()));
    long more = blocked.count() - blocked.keys().size();
    return blocked.count() == 0
        ? "no key is blocked"
        : String.join("\n", table.lines()) + (more > 0 ? "\nand %d more".formatted(more) : "");
  }

  private String remedyFor(String head) {
    return mesh.tasks().get(head).value().isStuck()
        ? " (stuck: retry it, or terminate it)"
        : " (failed: retry it, or skip it)";
  }

  private String textOf(KeyStatus key) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "head:    "
            + key.head().orElse("none")
            + key.head()
                .filter(any -> key.blocked() && !mesh.json())
                .map(this::remedyFor)
                .orElse(""));
    lines.add("waiting: " + key.waiting());
    key.next().forEach(it -> lines.add("         " + it));
    key.expires().ifPresent(it -> lines.add("expires: " + it));
    lines.add(
        "state:   "
            + key.state()
                .map(it ->
                    JsonFields.utf8(TypeNotes.strip(it).toArray())
                        .orElse(it.length() + " bytes; --json shows them"))
                .orElse("none"));
    return String.join("\n", lines);
  }

  /** {@code mesh skip}. */
  @Command(
      name = "skip",
      description =
          "Let a blocked key go on without its failed task, which can then no longer be retried.")
  public static final class Skip implements Runnable {

    @Mixin private ClientOptions mesh;

    @Parameters(paramLabel = "ID", description = "The id of the failed task.")
    private String id;

    @Override
    public void run() {
      mesh.print(mesh.tasks().skip(id).json(), "skipped " + id);
    }
  }

  /** {@code mesh tenants}. */
  @Command(name = "tenants", description = "List the tenants with the most open tasks.")
  public static final class Tenants implements Runnable {

    @Mixin private ClientOptions mesh;

    @Override
    public void run() {
      Reply<Answers.Tenants> found = mesh.tasks().tenants();
      Table table = new Table("tenant", "kind", "open");
      found
          .value()
          .tenants()
          .forEach(it -> table.row(it.tenant(), it.kind(), Long.toString(it.open())));
      mesh.print(
          found.json(),
          found.value().tenants().isEmpty()
              ? "no tenant has open tasks"
              : String.join("\n", table.lines()));
    }
  }
}
