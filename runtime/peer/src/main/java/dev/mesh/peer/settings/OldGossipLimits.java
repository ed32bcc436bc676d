package dev.mesh.peer.settings;

import com.typesafe.config.Config;
import dev.mesh.gossip.GossipException;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.gossip.EntryLimits;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.DoubleSupplier;

/**
 * Holds an application to the deprecated limits in {@code mesh.gossip}. They can only lower the
 * limits of the protocol, {@link EntryLimits#DEFAULT}.
 */
public record OldGossipLimits(
    MeshGossip gossip, int maxEntries, long maxKeyBytes, long maxValueBytes) implements MeshGossip {
  private static final int NONE = Integer.MAX_VALUE;

  /** Returns {@code gossip} itself if no old limit is set. */
  public static MeshGossip around(MeshGossip gossip, Config root) {
    CheckedConfig section = CheckedConfig.section(root, "mesh.gossip");
    OldGossipLimits limits =
        new OldGossipLimits(
            gossip,
            section.config().hasPath("max-entries")
                ? section.integer("max-entries", 0, NONE)
                : NONE,
            bytes(section, "max-key-bytes"),
            bytes(section, "max-value-bytes"));
    boolean hasNone =
        limits.maxEntries == NONE && limits.maxKeyBytes == NONE && limits.maxValueBytes == NONE;
    return hasNone ? gossip : limits;
  }

  private static long bytes(CheckedConfig section, String key) {
    return section.config().hasPath(key) ? section.bytes(key, 0, NONE) : NONE;
  }

  @Override
  public CompletionStage<Void> publish(String key, byte[] value) {
    int keyBytes = Bytes.utf8(key).length();
    if (keyBytes > maxKeyBytes) {
      return refuse("the key has %d bytes".formatted(keyBytes), "max-key-bytes", maxKeyBytes);
    } else if (value.length > maxValueBytes) {
      return refuse(
          "the value has %d bytes".formatted(value.length), "max-value-bytes", maxValueBytes);
    } else if (maxEntries != NONE && get(key).isEmpty() && list("").size() >= maxEntries) {
      return refuse("there is no room for another entry", "max-entries", maxEntries);
    }
    return gossip.publish(key, value);
  }

  private static CompletionStage<Void> refuse(String what, String setting, long limit) {
    return CompletableFuture.failedStage(
        new GossipException(
            "%s, and mesh.gossip.%s is %d; publish less, or remove the setting"
                .formatted(what, setting, limit)));
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    return gossip.delete(key);
  }

  @Override
  public Optional<byte[]> get(String key) {
    return gossip.get(key);
  }

  @Override
  public SortedMap<String, byte[]> list(String prefix) {
    return gossip.list(prefix);
  }

  @Override
  public Subscription subscribe(String prefix, Listener listener) {
    return gossip.subscribe(prefix, listener);
  }

  @Override
  public void contribute(String name, DoubleSupplier value) {
    gossip.contribute(name, value);
  }
}
