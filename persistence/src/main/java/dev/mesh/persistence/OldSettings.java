package dev.mesh.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of earlier releases. An old key gets a warning, and then one of three things
 * happens: its value goes to a new key ({@link #RENAMED}), the key is still read under its old name
 * ({@link #STILL_READ}), or the key has no effect ({@link #REMOVED}).
 *
 * <p>To rename or remove a setting, add it to one of these tables. Keys are relative to {@code
 * mesh}.
 */
public final class OldSettings {
  /** Reads the value of a key in a form that can be compared. */
  private interface Reader extends BiFunction<Config, String, Object> {}

  private record Renamed(String old, String now, Reader readOld, Reader readNew) {
    Renamed(String old, String now, Reader read) {
      this(old, now, read, read);
    }
  }

  private static final String OLD_LEASE_READS = "replication.raft.lease-reads";
  private static final String LEASE_MARGIN = "replication.raft.lease-margin";
  private static final String MAX_OPEN = "tasks.max-open";
  private static final String LEDGERS = "tasks.ledgers";

  private static final List<Renamed> RENAMED =
      List.of(
          new Renamed(
              "work.allow-exec",
              "tasks.exec.allow",
              (config, key) -> config.getBoolean(key) ? List.of("*") : List.of(),
              Config::getStringList),
          new Renamed("work.slots", "tasks.slots", Config::getInt),
          new Renamed("work.execution-log", "tasks.execution-log", Config::getString),
          new Renamed("tasks.max-bytes", "tasks.max-open-bytes", Config::getBytes),
          new Renamed("replication.link.port", "replication.link-port", Config::getInt),
          new Renamed("replication.steward.max-moves", "replication.max-moves", Config::getInt),
          new Renamed(
              "replication.steward.replace-after",
              "replication.replace-after",
              OldSettings::millis),
          new Renamed(
              "replication.raft.election-timeout-min",
              "replication.election-timeout",
              OldSettings::millis),
          new Renamed(OLD_LEASE_READS, "replication.lease-reads", Config::getBoolean),
          new Renamed(
              "persistence.replicated.query.refresh-max",
              "persistence.replicated.query.refresh-interval",
              OldSettings::millis));

  private static final String USE_FIXED_LIMIT = "remove it to get the fixed limit";

  /** Guards and limits that have no new key, each with the advice for its user. */
  private static final Map<String, String> STILL_READ =
      Map.ofEntries(
          Map.entry("http.token", "use mesh.security.keys, and tokens from 'mesh token add'"),
          Map.entry("http.max-wait", USE_FIXED_LIMIT),
          Map.entry("http.batch-tasks", USE_FIXED_LIMIT),
          Map.entry("http.batch-bytes", USE_FIXED_LIMIT),
          Map.entry("memory.max-key-bytes", USE_FIXED_LIMIT),
          Map.entry("gossip.max-entries", USE_FIXED_LIMIT),
          Map.entry("gossip.max-key-bytes", USE_FIXED_LIMIT),
          Map.entry("gossip.max-value-bytes", USE_FIXED_LIMIT),
          Map.entry(MAX_OPEN, "use mesh.tasks.max-open-bytes"),
          Map.entry(
              LEASE_MARGIN, "the margin is a sixth of mesh.replication.election-timeout now"));

  private static final Set<String> REMOVED =
      Stream.of(
              keys("auction", "timeout pace"),
              keys("discovery", "interval fanout join-retry"),
              keys("events", "kept"),
              keys("gossip", "fanout rumour-factor anti-entropy-rounds max-message-bytes"),
              keys("gossip", "max-peers tombstone-retention"),
              keys("heartbeat", "observers max-local-health retransmit-factor"),
              keys("memory", "max-page-bytes watch-interval max-expired"),
              keys("overlay", "interval min-neighbours wanted-neighbours max-neighbours"),
              keys("overlay", "candidates exchanged silent-rounds answer-rounds max-age"),
              keys("partition", "down-after"),
              keys(
                  "persistence.local",
                  "journal.replay-dispatcher snapshot-store.replay-dispatcher"),
              keys("persistence.replicated", "claims-kept snapshot-store.part"),
              keys("persistence.replicated.journal", "replay-page rejections-kept"),
              keys("persistence.replicated.machine", "cached-headers max-unwritten-bytes part"),
              keys("persistence.replicated.query", "page ids refresh-min"),
              keys("replication", "retry-after retry-tick directory-interval"),
              keys("replication", "max-message-bytes max-block-bytes snapshot-chunk-bytes"),
              keys("replication.link", "max-unsent-bytes connect-timeout beat-interval silence"),
              keys("replication.operations", "answer-timeout catch-up-timeout catch-up-interval"),
              keys("replication.raft", "election-timeout-max heartbeat-interval max-entry-bytes"),
              keys(
                  "replication.raft",
                  "max-inflight-messages max-inflight-entries max-inflight-bytes"),
              keys(
                  "replication.raft", "max-bytes-per-append max-bytes-per-apply max-pending-reads"),
              keys("replication.raft", "max-uncommitted-bytes max-log-bytes"),
              keys("replication.steward", "interval report-timeout transfer-pause"),
              keys("reputation", "half-life opinions"),
              keys("store", "write-buffer max-waiting-writes"),
              keys("tasks", "ledgers max-losses lost-after resend-after check-every call-timeout"),
              keys("tasks", "wake-interval hand-off-timeout max-waiting max-waiting-bytes"),
              keys("tasks", "snapshot-every journal snapshot-store"),
              keys("work", "queue max-held max-held-bytes report-delay report-again dispatcher"))
          .flatMap(keys -> keys)
          .collect(Collectors.toUnmodifiableSet());

  /** Whole keys that name a class, each with the class that a copy of an old reference.conf has. */
  private static final Map<String, String> MOVED_CLASSES =
      Map.of(
          "mesh.replication.loop.executor",
          "dev.mesh.replication.link.EventLoopConfigurator",
          "mesh.persistence.replicated.journal.class",
          "dev.mesh.persistence.replicated.journal.ReplicatedJournal",
          "mesh.persistence.replicated.snapshot-store.class",
          "dev.mesh.persistence.replicated.journal.ReplicatedSnapshotStore",
          "mesh.persistence.replicated.query.class",
          "dev.mesh.persistence.replicated.query.ReplicatedReadJournalProvider",
          "pekko.actor.serializers.mesh-offset",
          "dev.mesh.persistence.replicated.query.SliceOffsetSerializer");

  private static final String MOVED_BINDING =
      "pekko.actor.serialization-bindings.\"dev.mesh.persistence.replicated.query.SliceOffset\"";

  private static final long DEFAULT_LEASE_MARGIN_MILLIS = 100;
  private static final int DEFAULT_LEDGERS = 8;

  /** The heap that the smallest open task counts for. */
  private static final long MIN_TASK_BYTES = 300;

  private static final long MIN_OPEN_BYTES = 1 << 20;

  private final List<SettingWarning> warnings = new ArrayList<>();
  private Config config;

  private OldSettings(Config root) {
    this.config = root;
  }

  /**
   * Returns a whole, resolved configuration with the values of renamed keys under their new keys.
   * Logs a warning for each old key, once in a process.
   *
   * @throws ConfigException if an old key and its new key are both set, to different values
   */
  public static Config translate(Config root) {
    OldSettings translation = of(root);
    translation.warnings.forEach(SettingWarning::log);
    return translation.config;
  }

  /** Translates without logging. */
  static OldSettings of(Config root) {
    OldSettings translation = new OldSettings(root);
    RENAMED.forEach(translation::rename);
    STILL_READ.keySet().stream()
        .sorted()
        .forEach(key ->
            translation.warn(
                "mesh." + key, "is deprecated, and still applies; " + STILL_READ.get(key)));
    REMOVED.stream()
        .sorted()
        .map(key -> "mesh." + key)
        .filter(root::hasPath)
        .forEach(key ->
            translation.warnings.add(SettingWarning.noEffect(root, key, " any more; remove it")));
    translation.keepLeaseMargin(root.hasPath("mesh." + OLD_LEASE_READS));
    translation.keepMaxOpen();
    translation.replaceMovedClasses();
    return translation;
  }

  List<SettingWarning> warnings() {
    return List.copyOf(warnings);
  }

  /** Returns whether an earlier release had this whole key, and the present one does not. */
  public static boolean isOld(String key) {
    String relative = key.startsWith("mesh.") ? key.substring("mesh.".length()) : "";
    return REMOVED.contains(relative)
        || STILL_READ.containsKey(relative)
        || RENAMED.stream().anyMatch(it -> it.old().equals(relative));
  }

  /** Returns whether a key has a value other than from a {@code reference.conf}. */
  public static boolean isSetByUser(Config root, String key) {
    return root.hasPath(key) && !"reference.conf".equals(root.getValue(key).origin().resource());
  }

  private void rename(Renamed renamed) {
    String old = "mesh." + renamed.old();
    String now = "mesh." + renamed.now();
    if (!config.hasPath(old)) {
      return;
    }
    Object value = renamed.readOld().apply(config, old);
    if (isSetByUser(config, now) && !value.equals(renamed.readNew().apply(config, now))) {
      throw new ConfigException.Generic(
          "%s, but its replacement %s; remove %s".formatted(describe(old), describe(now), old));
    }
    warn(old, "is deprecated; use " + now);
    set(now, value);
    set(old, null); // unlike a removal, null also hides a system property that Pekko adds later
  }

  /** Turns lease reads off if today's margin allows for less clock drift than the old one did. */
  private void keepLeaseMargin(boolean hadOldLeaseReads) {
    String margin = "mesh." + LEASE_MARGIN;
    String leaseReads = "mesh.replication.lease-reads";
    if ((!hadOldLeaseReads && !config.hasPath(margin)) || !config.getBoolean(leaseReads)) {
      return;
    }
    long wanted = config.hasPath(margin) ? millis(config, margin) : DEFAULT_LEASE_MARGIN_MILLIS;
    long present = millis(config, "mesh.replication.election-timeout") / 6;
    if (present < wanted) {
      set(leaseReads, false);
      warnings.add(
          new SettingWarning(
              "Lease reads are off, because their margin is %d ms now and was %d ms; to accept that, replace the keys of mesh.replication.raft by %s = on"
                  .formatted(present, wanted, leaseReads)));
    }
  }

  /** Lowers the space for open tasks to what the old number of the smallest tasks would take. */
  private void keepMaxOpen() {
    if (!config.hasPath("mesh." + MAX_OPEN)) {
      return;
    }
    CheckedConfig mesh = CheckedConfig.section(config, "mesh");
    long ledgers =
        mesh.config().hasPath(LEDGERS) ? mesh.integer(LEDGERS, 1, 1024) : DEFAULT_LEDGERS;
    long bytes =
        Math.max(MIN_OPEN_BYTES, mesh.integer(MAX_OPEN, 1, 1_000_000) * ledgers * MIN_TASK_BYTES);
    String limit = "mesh.tasks.max-open-bytes";
    if ("auto".equals(config.getAnyRef(limit)) || bytes < config.getBytes(limit)) {
      set(limit, bytes);
      warnings.add(
          new SettingWarning("mesh.%s lowers %s to %d bytes".formatted(MAX_OPEN, limit, bytes)));
    }
  }

  /** Helps launched peers only: Pekko has read an application's configuration by now. */
  private void replaceMovedClasses() {
    MOVED_CLASSES.forEach((key, moved) -> {
      if (config.hasPath(key) && config.getAnyRef(key).equals(moved)) {
        warn(key, "names a class that has moved; remove the setting");
        set(key, ConfigFactory.defaultReference(getClass().getClassLoader()).getString(key));
      }
    });
    warn(MOVED_BINDING, "names a class that has moved; remove the setting");
    config = config.withoutPath(MOVED_BINDING);
  }

  private void warn(String key, String what) {
    if (config.hasPath(key)) {
      warnings.add(new SettingWarning("%s: %s %s".formatted(origin(key), key, what)));
    }
  }

  private String describe(String key) {
    return "%s is %s (%s)".formatted(key, config.getAnyRef(key), origin(key));
  }

  private String origin(String key) {
    return config.getValue(key).origin().description();
  }

  private void set(String key, Object value) {
    config = config.withValue(key, ConfigValueFactory.fromAnyRef(value, "an old setting"));
  }

  private static long millis(Config root, String key) {
    return CheckedConfig.section(root, "mesh")
        .duration(key.substring("mesh.".length()), Duration.ZERO, Duration.ofDays(365))
        .toMillis();
  }

  private static Stream<String> keys(String section, String names) {
    return Stream.of(names.split(" ")).map(name -> section + "." + name);
  }
}
