package dev.mesh.peer.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.groups.admin.BalancerSettings;
import dev.mesh.groups.calls.CallSettings;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.memory.service.MemorySettings;
import dev.mesh.peer.protocols.ProtocolSettings;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.OldSettings;
import dev.mesh.persistence.ReplicatedSettings;
import dev.mesh.persistence.SettingWarning;
import dev.mesh.protocols.directory.LedgerChoice;
import dev.mesh.protocols.discovery.HostPort;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.security.MutualTls;
import dev.mesh.task.service.TaskSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * The settings of a peer, from the section {@code mesh} of the configuration. {@code
 * reference.conf} explains each value, and {@link #of} checks it.
 *
 * @param peerName the first part of the id that a new peer gets
 * @param capabilities the capabilities of this peer, which tasks can require
 * @param seeds host:port of the first contacts
 */
public record MeshSettings(
    String peerName,
    Set<String> capabilities,
    List<String> seeds,
    Path dataDir,
    ProtocolSettings protocols,
    Replication replication,
    TaskSettings tasks,
    MemorySettings memory) {
  private static final String HOSTNAME = "pekko.remote.artery.canonical.hostname";
  private static final String FRAME_SIZE = "pekko.remote.artery.advanced.maximum-frame-size";

  /** The bytes that a frame needs for headers, names and numbers, in addition to the payload. */
  private static final long FRAME_OVERHEAD = 64 * 1024;

  /**
   * The section {@code mesh.replication}.
   *
   * @param groupTimeout how long {@code Mesh.replicate} waits for its group
   */
  public record Replication(
      GroupSettings group,
      BalancerSettings balancer,
      Duration groupTimeout,
      LedgerChoice ledgers) {}

  /**
   * Reads and checks the section {@code mesh} of a configuration, which may have {@link
   * OldSettings}.
   *
   * @throws ConfigException if a value is out of bounds; the message names the key and a remedy
   */
  public static MeshSettings of(Config given) {
    Config root = OldSettings.translate(given);
    ApplicationConfig.findStrayBytes(root).forEach(SettingWarning::log);
    UnknownKeys.check(root).forEach(SettingWarning::log);
    CheckedConfig mesh = CheckedConfig.section(root, "mesh");
    CheckedConfig replication = mesh.sub("replication");
    ReplicatedSettings.check(root);
    MutualTls.check(root);
    checkHostname(root.getString(HOSTNAME));
    ProtocolSettings protocols = ProtocolSettings.of(mesh);
    List<String> seeds = seeds(mesh);
    if (protocols.discovery().expect() == 0 && seeds.isEmpty() && protocols.manageCluster()) {
      throw mesh.refusal(
          "expect",
          0,
          "the peer joins an existing mesh; name one of its peers with --seeds or mesh.seeds, or"
              + " found a mesh with --expect 1");
    }
    return new MeshSettings(
        ProtocolSettings.name(mesh, "peer-name"),
        Set.copyOf(mesh.config().getStringList("capabilities")),
        seeds,
        mesh.parsed("data-dir", Path::of),
        protocols,
        new Replication(
            GroupSettings.of(replication),
            BalancerSettings.of(replication),
            replication.duration("group-timeout", Duration.ofSeconds(1), Duration.ofHours(1)),
            ledgers(replication)),
        TaskSettings.of(root),
        MemorySettings.of(root));
  }

  private static LedgerChoice ledgers(CheckedConfig replication) {
    int replicas = replication.config().getInt("ledger-replicas");
    if (replicas != LedgerChoice.ANY && !LedgerChoice.REPLICAS.contains(replicas)) {
      throw replication.refusal("ledger-replicas", replicas, "set it to 3 or 5, or leave it out");
    }
    return new LedgerChoice(
        replication.integer("ledgers", LedgerChoice.ANY, LedgerId.MAX_COUNT), replicas);
  }

  private static List<String> seeds(CheckedConfig mesh) {
    List<String> seeds = List.copyOf(mesh.config().getStringList("seeds"));
    for (String seed : seeds) {
      if (HostPort.parse(seed).isEmpty()) {
        throw mesh.refusal(
            "seeds", "'" + seed + "'", "give host:port, for example " + HostPort.EXAMPLES);
      }
    }
    return seeds;
  }

  /** Pekko starts with a bare IPv6 address, but no other peer could parse its actors' paths. */
  private static void checkHostname(String host) {
    if (!host.equals(HostPort.withBrackets(host))) {
      throw new ConfigException.BadValue(
          HOSTNAME, "%s is an IPv6 address; write it as \"[%s]\"".formatted(host, host));
    }
  }

  /**
   * Checks that the largest message of the mesh fits in a frame of Pekko's remoting, which drops
   * larger messages.
   *
   * @param root the configuration of the actor system
   * @throws ConfigException if the frames are too small; the error states the required size
   */
  public void checkFrameSize(Config root) {
    GroupSettings group = replication.group();
    long frameBytes = root.getBytes(FRAME_SIZE);
    long neededBytes =
        FRAME_OVERHEAD
            + LongStream.of(
                    CallSettings.MAX_MESSAGE_BYTES,
                    group.maxBatchBytes(),
                    group.raft().inflight().maxBytesPerAppend(),
                    group.snapshotChunkBytes(),
                    root.getBytes("mesh.replication.max-command-bytes"))
                .max()
                .orElseThrow();
    if (frameBytes < neededBytes) {
      throw new ConfigException.BadValue(
          FRAME_SIZE, "is %d bytes; the mesh needs %d or more".formatted(frameBytes, neededBytes));
    }
  }
}
