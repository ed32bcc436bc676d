package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.ended.Archive;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Account;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.BacklogRows;
import dev.mesh.protocols.tasks.values.EventLog;
import dev.mesh.protocols.tasks.values.Streams;
import dev.mesh.protocols.tasks.workflows.KeptTasks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The part of the {@link Invariants} for {@link Attachments} and {@link KeptTasks}: nothing is
 * missing, and nothing is left behind.
 */
final class SpaceInvariants {
  private final LedgerState state;
  private final Attachments attachments;
  private final List<TaskRow> tasks;
  private final KindTable found;
  private final Map<String, Long> kept = new TreeMap<>();

  /**
   * @param found gets what the checked parts add to the counts of the kinds
   */
  SpaceInvariants(LedgerState state, List<TaskRow> openAndFailed, KindTable found) {
    this.state = state;
    this.attachments = state.attachments;
    this.tasks = new ArrayList<>(openAndFailed);
    this.found = found;
  }

  void check() {
    long failed = tasks.stream().filter(attachments::isShelved).count();
    state.ended.archive().forEach(this::add);
    Invariants.checkEqual(
        "tasks on shelves", (long) keys(Table.SHELVES).size(), failed + keys(Table.ARCHIVE).size());
    Invariants.checkEqual(
        "rows of tags",
        Stream.concat(keys(Table.TAGGED).stream(), keys(Table.TAG_PAIRS).stream())
            .collect(Collectors.toSet()),
        tasks.stream().flatMap(it -> attachments.tagKeys(it).stream()).collect(Collectors.toSet()));
    checkValues();
    checkStreams();
    checkBacklogs();
    Invariants.checkEqual("kept bytes", attachments.space().kept(), kept);
  }

  private Set<Key> keys(Table table) {
    return state.rows.first(table.key(), Integer.MAX_VALUE).stream()
        .map(Row::key)
        .collect(Collectors.toSet());
  }

  private void add(Archive.Entry entry) {
    TaskRow task = KeptTasks.rowOf(entry);
    Invariants.require(
        state.findBrief(task.id()).isEmpty(), () -> task.id() + " is both open and archived");
    tasks.add(task);
    count(Attachments.accountOf(task), entry.bytes());
    if (!entry.isOnPage()) {
      found.add(task.kind(), task.record());
    }
  }

  private void count(Account account, long bytes) {
    if (account.isOpen()) {
      found.add(account.kind(), Counter.OPEN_BYTES, bytes);
    } else if (account.isOfKind()) {
      kept.merge(account.kind(), bytes, Long::sum);
    }
  }

  /** Each reference has its whole value, and each value counts its references. */
  private void checkValues() {
    Map<Map.Entry<LargeValue, Account>, Integer> uses = new HashMap<>();
    for (TaskRow task : tasks) {
      for (LargeValue value : attachments.backlogs().whole(task.record()).largeValues()) {
        Invariants.require(
            attachments.values().isWhole(value), () -> task.id() + " lacks " + value);
        uses.merge(Map.entry(value, Attachments.accountOf(task)), 1, Integer::sum);
      }
    }
    Map<Map.Entry<LargeValue, Account>, Integer> counted = new HashMap<>();
    attachments
        .values()
        .forEach((value, account) -> {
          count(account, value.length());
          counted.put(
              Map.entry(value, account),
              account.isOfKind() ? attachments.values().users(value, account) : 0);
        });
    counted.values().removeIf(it -> it == 0);
    Invariants.checkEqual("uses of large values", counted, uses);
  }

  private void checkBacklogs() {
    int signals = 0;
    for (TaskRow task : tasks) {
      for (SignalBacklog.Pair pair : attachments.backlogs().of(task.record())) {
        Invariants.require(task.record().isOpen(), () -> task.id() + " has ended with a backlog");
        count(Attachments.accountOf(task), BacklogRows.spaceOf(pair));
        signals++;
      }
    }
    Invariants.checkEqual("signals in backlogs", keys(Table.BACKLOG_SIGNALS).size(), signals);
    Invariants.checkEqual("ids in backlogs", keys(Table.BACKLOG_IDS).size(), signals);
  }

  private void checkStreams() {
    int logs = 0;
    for (TaskRow task : tasks) {
      for (EventLog log : attachments.streams().of(task.id())) {
        logs++;
        count(
            Attachments.accountOf(task),
            log.channel() == Streams.Channel.IDS
                ? attachments.signalIds().countBytes(task.id())
                : log.after(0, Integer.MAX_VALUE).stream().mapToLong(StreamEvent::bytes).sum());
      }
    }
    Invariants.checkEqual("streams", keys(Table.STREAMS).size(), logs);
  }
}
