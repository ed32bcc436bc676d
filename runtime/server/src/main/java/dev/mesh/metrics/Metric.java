package dev.mesh.metrics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;
import java.util.Map;

/**
 * The table of all metrics. Each has a path in JSON, and a name for Prometheus. If a path ends with
 * {@code Ms}, the value is in milliseconds in JSON and in seconds for Prometheus. If it ends with
 * {@code Percent}, the value is a percentage in JSON and a ratio for Prometheus. A name that ends
 * with {@code _total} is a counter.
 */
public enum Metric {
  CONNECTIVITY(
      "network.connectivityPercent",
      "mesh_connectivity_ratio",
      "Share of the registered peers that this peer reaches, itself included."),
  LATENCY("network.latencyMs", "mesh_latency_seconds", "Mean round-trip time of heartbeats."),
  THROUGHPUT(
      "network.messagesPerSecond",
      "mesh_messages_per_second",
      "Messages that this peer sends to other peers, including those of Raft."),
  MESSAGES_SENT(
      "network.messagesSent",
      "mesh_messages_sent_total",
      "Messages that this peer has sent to other peers, including those of Raft."),
  READ_ONLY_PERIODS(
      "network.readOnlySpells",
      "mesh_read_only_spells_total",
      "How often this peer became read-only because it reached no majority."),
  PARTITION_RESILIENCE(
      "network.recoveryMs",
      "mesh_recovery_seconds",
      "Length of the last period in which this peer was read-only."),

  CLOCK_OFFSET(
      "network.clockOffsetMs",
      "mesh_clock_offset_seconds",
      "How far this peer's clock is ahead of the time that the majority agrees on."),
  WRONG_CLOCKS(
      "network.wrongClocks", "mesh_clocks_wrong", "Peers whose clocks are more than 2 s off."),
  DECISION_LATENCY(
      "consensus.decisionLatencyMs",
      "mesh_decision_latency_seconds",
      "Mean time from a proposal to its approval or rejection, over the kept decisions."),
  VOTE_PARTICIPATION(
      "consensus.voteParticipationPercent",
      "mesh_vote_participation_ratio",
      "Mean share of the voters that have voted, over the kept decisions with an outcome."),
  ELECTIONS(
      "consensus.leaderChanges",
      "mesh_leader_changes_total",
      "How often a Raft group of this peer got a new leader, or its leader a new term."),

  BYZANTINE_TOLERANCE(
      "consensus.byzantineTolerance",
      "mesh_pbft_tolerated_faults",
      "Further faulty replicas that this peer's weakest pBFT group tolerates now."),
  VIEW_CHANGES(
      "consensus.viewChanges",
      "mesh_pbft_view_changes_total",
      "Sum of the views of this peer's pBFT groups."),
  PRIMARIES(
      "consensus.primaryOf", "mesh_pbft_primary_groups", "pBFT groups whose primary is this peer."),
  PEERS("load.peers", "mesh_peers_up", "Peers that are up."),
  SLOTS("load.slots", "mesh_slots", "Tasks that all peers together can run at once."),
  RUNNING("load.running", "mesh_tasks_running", "Tasks that run at all peers."),
  RESOURCE_UTILISATION(
      "load.utilisationPercent",
      "mesh_slots_used_ratio",
      "Share of the slots for tasks that are in use, over all peers."),
  OUTSIDE_WORKERS(
      "load.outsideWorkers",
      "mesh_outside_workers",
      "Outside workers and agents that hold tasks or wait for some."),
  OUTSIDE_SLOTS(
      "load.outsideSlots",
      "mesh_outside_slots",
      "Tasks that all outside workers together can run at once."),
  OUTSIDE_RUNNING(
      "load.outsideRunning", "mesh_outside_tasks_running", "Tasks that outside workers hold."),
  OUTSIDE_UTILISATION(
      "load.outsideUtilisationPercent",
      "mesh_outside_slots_used_ratio",
      "Share of the outside workers' slots that are in use."),
  DUE("load.due", "mesh_tasks_due", "Tasks that lack only a worker."),
  LOAD_VARIANCE(
      "load.variance",
      "mesh_load_variance",
      "Variance of the peers' loads; a load is a peer's number of tasks per slot."),
  /** The square root of {@link #LOAD_VARIANCE}. A search for "load variance" finds both. */
  LOAD_VARIANCE_ROOT(
      "load.standardDeviation",
      "mesh_load_standard_deviation",
      "Standard deviation of the peers' loads, in tasks per slot."),
  HOTSPOTS(
      "load.hotspots",
      "mesh_load_hotspots",
      "Peers where tasks wait although another peer has a free slot."),
  MIGRATION_FREQUENCY(
      "load.tasksMoved",
      "mesh_tasks_moved_total",
      "Tasks that this peer had not begun and another peer has taken over."),

  SUCCEEDED(
      "attempts.succeeded",
      "mesh_attempts_succeeded_total",
      "Runs of handlers at this peer that returned a result."),
  FAILED(
      "attempts.failed",
      "mesh_attempts_failed_total",
      "Runs of handlers at this peer that failed or were cancelled."),
  BUSY(
      "attempts.busyMs",
      "mesh_attempts_seconds_total",
      "Time that ended runs of handlers have taken at this peer."),
  HUNG_THREADS(
      "attempts.hungThreads",
      "mesh_handler_threads_hung",
      "Threads of handlers at this peer that ignore their interrupts."),
  LENT_SLOTS(
      "attempts.lentSlots",
      "mesh_slots_lent",
      "Handlers at this peer that have lent their slots to wait for other tasks."),
  WITHHELD_SLOTS(
      "attempts.withheldSlots",
      "mesh_slots_withheld",
      "Slots that this peer does not offer, because too many threads hang or wait."),

  SYNCS("store.syncs", "mesh_store_syncs_total", "Calls of fsync by this peer's store."),
  SYNC_TIME(
      "store.syncMs", "mesh_store_sync_seconds", "Mean time of about the last ten synced writes."),
  WRITTEN(
      "store.writtenBytes",
      "mesh_store_written_bytes_total",
      "Bytes that this peer's store has written."),
  WAITING("store.waitingBytes", "mesh_store_waiting_bytes", "Bytes that wait to be written."),
  FILES("store.fileBytes", "mesh_rocksdb_file_bytes", "Size of RocksDB's table files."),
  MEMTABLES(
      "store.memtableBytes", "mesh_rocksdb_memtable_bytes", "Size of RocksDB's tables in memory."),
  COMPACTION(
      "store.compactionBytes",
      "mesh_rocksdb_pending_compaction_bytes",
      "Bytes that RocksDB still has to compact, by its own estimate."),

  MAILBOX_MESSAGES(
      "mailboxes.messages",
      "mesh_mailbox_messages",
      "Messages in the mailboxes of all actors of this peer."),
  LONGEST_MAILBOX(
      "mailboxes.longest",
      "mesh_mailbox_longest_messages",
      "Messages in the fullest mailbox of an actor.");

  private final String path;
  final String exported;
  final String help;

  Metric(String path, String exported, String help) {
    this.path = path;
    this.exported = exported;
    this.help = help;
  }

  /** Returns the metric's path in JSON, in the form {@code area.name}. */
  public String path() {
    return path;
  }

  /** Returns one sentence that says what the metric measures. */
  public String help() {
    return help;
  }

  boolean isCounter() {
    return exported.endsWith("_total");
  }

  double inBaseUnit(double value) {
    if (path.endsWith("Ms")) {
      return value / 1_000;
    }
    return path.endsWith("Percent") ? value / 100 : value;
  }

  /**
   * Returns whether a word is part of the constant's name or of the path. Ignores case and all
   * characters other than letters.
   */
  public boolean isNamed(String word) {
    return letters(name() + path).contains(letters(word));
  }

  private static String letters(String text) {
    return text.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
  }

  /** Writes a value at this metric's path. */
  void put(ObjectNode json, JsonNode value) {
    int dot = path.indexOf('.');
    json.withObjectProperty(path.substring(0, dot)).set(path.substring(dot + 1), value);
  }

  public static ObjectNode json(Map<Metric, Double> values) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    values.forEach((metric, value) -> metric.put(json, json.numberNode(value)));
    return json;
  }
}
