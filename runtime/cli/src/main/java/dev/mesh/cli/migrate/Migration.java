package dev.mesh.cli.migrate;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.migrate.Summary.Count;
import dev.mesh.cli.migrate.Summary.Note;
import dev.mesh.decision.service.DecisionService;
import dev.mesh.lock.service.LockService;
import dev.mesh.persistence.machine.tasks.TaskImport;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * Turns the folders of a stopped mesh of format 2 into a backup.
 *
 * <ul>
 *   <li>Which replica of each group is read: {@link OldMesh}.
 *   <li>Journal and shared memory: {@link SlicedGroup}, {@link OldMemory}.
 *   <li>Tasks, which move from the journal into a group of their own: {@link OldLedger}.
 *   <li>State machines of applications: {@link #copyMachine}.
 *   <li>How the backup appears as a whole: {@link Draft}.
 * </ul>
 */
final class Migration {
  private static final List<String> OWN_FILES = List.of(Store.FILES, "lock");
  private static final List<String> OWN_GROUPS = List.of(LockService.GROUP, DecisionService.GROUP);

  private final OldMesh mesh;
  private final OldDirectory directory;
  private final Summary summary;
  private final Config defaults = ConfigFactory.defaultReference();
  private final List<OldLedger> ledgers = new ArrayList<>();

  Migration(OldMesh mesh, Summary summary) {
    this.mesh = mesh;
    this.directory = mesh.directory();
    this.summary = summary;
  }

  /** Checks that the folders are a majority of every group, unless the operator accepts a loss. */
  void checkMajority(boolean acceptsLoss) {
    SortedMap<GroupId, NavigableSet<PeerId>> lacking = mesh.withoutMajority(directory);
    if (lacking.isEmpty()) {
      return;
    }
    NavigableSet<PeerId> absent = new TreeSet<>();
    lacking.forEach((group, peers) -> absent.addAll(peers));
    String problem =
        "the folders are no majority of the Raft groups %s, so acknowledged writes may be missing"
            .formatted(lacking.keySet().stream().map(GroupId::value).toList());
    if (!acceptsLoss) {
      throw new CliException(
          ExitCode.NO_QUORUM,
          "%s; add folders of the peers %s, or give --accept-loss if those folders are gone for good"
              .formatted(problem, absent));
    }
    summary.note(problem);
  }

  /** Writes the backup into a subfolder of {@code target}, and returns that subfolder. */
  Path writeTo(Path target) throws IOException {
    int slicedGroups = directory.slicedGroups();
    try (Draft draft = Draft.begin(target)) {
      for (int group = 1; group <= slicedGroups; group++) {
        copySliced(new GroupId(group), draft);
      }
      writeTasks(new GroupId(slicedGroups + 1), draft);
      directory
          .groups()
          .tailMap(new GroupId(slicedGroups + 1))
          .forEach((group, entry) -> copyMachine(group, entry.name(), draft));
      if (slicedGroups != defaults.getInt("mesh.replication.groups")) {
        summary.note("set mesh.replication.groups = %d at every new peer".formatted(slicedGroups));
      }
      for (OldFolder folder : mesh.folders()) {
        noteWhatStays(folder);
      }
      return draft.finish(slicedGroups);
    }
  }

  private void copySliced(GroupId id, Draft draft) {
    Optional<OldReplica> replica = mesh.replica(id);
    Optional<SlicedGroup> group = replica.map(it -> SlicedGroup.copy(it, draft.store()));
    List<Journal> journals = new ArrayList<>(group.stream().toList());
    mesh.folders().forEach(folder -> journals.add(new LocalData(folder)));
    for (String ledgerId : OldLedger.idsIn(id, directory)) {
      OldLedger ledger = OldLedger.recover(ledgerId, journals, summary);
      ledgers.add(ledger);
      if (ledger.isEmpty() && group.filter(it -> it.knows(ledgerId)).isEmpty()) {
        summary.note(Note.LEDGER_ELSEWHERE, ledgerId);
      }
      group.ifPresent(it -> it.remove(ledgerId));
    }
    group.ifPresent(it -> it.count(summary));
    summary.add(Count.UNAPPLIED, replica.map(it -> it.unapplied().size()).orElse(0));
    draft.add(id, "", replica.map(OldReplica::lastIndex).orElse(0L), List.of());
  }

  private void writeTasks(GroupId id, Draft draft) {
    long nowMillis = System.currentTimeMillis();
    List<OldTask> old = new ArrayList<>();
    ledgers.forEach(ledger -> old.addAll(ledger.tasks()));
    old.sort(Comparator.comparingLong(OldTask::submittedAt));
    List<TaskRecord> tasks = new ArrayList<>();
    for (OldTask task : old) {
      task.release(nowMillis);
      tasks.add(task.toRecord(tasks.size()));
    }
    count(tasks);
    List<String> forgotten = ledgers.stream().flatMap(it -> it.forgotten().stream()).toList();
    Draft.checkSpace(draft.store());
    TaskImport.write(draft.store(), id, tasks, forgotten, nowMillis);
    draft.add(id, Directory.LEDGER, TaskImport.INDEX, List.of());
  }

  private void count(List<TaskRecord> tasks) {
    long endedBytes = 0;
    for (TaskRecord task : tasks) {
      summary.add(task.isOpen() ? Count.OPEN_TASKS : Count.ENDED_TASKS, 1);
      endedBytes += task.isOpen() ? 0 : task.bytes();
      if (task.content().isPayloadUnknown()
          && task.end().orElseThrow().status() == TaskRecord.Status.FAILED) {
        summary.note(Note.NO_PAYLOAD, task.id());
      }
    }
    if (endedBytes > 0) {
      summary.note(
          "ended tasks are kept for mesh.tasks.retention (default: %s) from now on; raise that setting before the first start to keep them longer"
              .formatted(defaults.getString("mesh.tasks.retention")));
    }
    if (endedBytes > defaults.getBytes("mesh.tasks.max-ended-bytes")) {
      summary.note(
          "set mesh.tasks.max-ended-bytes to at least %d MiB before the first start, or the oldest ended tasks are dropped"
              .formatted((endedBytes >> 20) + 1));
    }
  }

  /**
   * Copies an application's state machine. Only the application can apply its commands, so the
   * unapplied entries stay in the log. The group's number grows by one, to make room for the tasks.
   */
  private void copyMachine(GroupId oldId, String oldName, Draft draft) {
    GroupId id = new GroupId(oldId.value() + 1);
    String name = OWN_GROUPS.contains(oldName) ? "migrated/" + oldName : oldName;
    if (!name.equals(oldName)) {
      summary.note(Note.RENAMED_MACHINE, name);
    }
    summary.add(Count.MACHINES, 1);
    Optional<OldReplica> found = mesh.replica(oldId);
    if (found.isEmpty()) {
      draft.add(id, name, 0, List.of());
      return;
    }
    OldReplica replica = found.get();
    GroupWriter state = new GroupWriter(draft.store(), id, replica.stored().index());
    replica.scan(new byte[0], state::put);
    state.flush();
    summary.add(Count.UNAPPLIED, replica.unapplied().size());
    draft.add(id, name, replica.stored().index(), replica.unapplied());
  }

  private void noteWhatStays(OldFolder folder) throws IOException {
    Summary local = new LocalData(folder).count();
    if (local.get(Count.ACTORS) + local.get(Count.SNAPSHOTS) > 0) {
      summary.note(
          "%1$s also has %2$d events and %3$d snapshots of mesh.persistence.local, which no backup holds; after the restore, and before its successor starts, run: mesh migrate %4$s --local-to NEW_DATA_FOLDER"
              .formatted(
                  folder.path(),
                  local.get(Count.EVENTS),
                  local.get(Count.SNAPSHOTS),
                  ShellWords.path(folder.path().toString())));
    }
    for (Path file : Draft.list(folder.path())) {
      if (!OWN_FILES.contains(file.getFileName().toString())) {
        summary.note(Note.OTHER_FILE, file.toString());
      }
    }
  }
}
