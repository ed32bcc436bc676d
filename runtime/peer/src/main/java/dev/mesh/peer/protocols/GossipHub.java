package dev.mesh.peer.protocols;

import dev.mesh.gossip.GossipException;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.gossip.AppEntry;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.aggregation.Aggregate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The application's access to gossip. {@link GossipActor} puts entries and aggregates here, and the
 * application reads them without waiting. Outlives the actor's restarts. Thread-safe.
 */
public final class GossipHub implements MeshGossip {
  static final String LOAD = "load";
  static final int MAX_SUBSCRIPTIONS = 1000;
  static final int MAX_CONTRIBUTIONS = 16;

  private static final int MAX_NAME = 100;
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(5);

  /** The actor that writes entries. */
  private record Attached(ActorRef<GossipActor.Command> actor, ActorSystem<?> system) {}

  private final Map<String, Contribution> contributions = new ConcurrentHashMap<>();
  private final List<GossipSubscription> subscriptions = new CopyOnWriteArrayList<>();
  private volatile HashTree<AppEntry> entries = HashTree.empty();
  private volatile Map<String, Aggregate> aggregates = Map.of();
  private volatile Optional<Attached> attached = Optional.empty();

  void attach(ActorRef<GossipActor.Command> actor, ActorSystem<?> system) {
    attached = Optional.of(new Attached(actor, system));
  }

  @Override
  public CompletionStage<Void> publish(String key, byte[] value) {
    return write(key, Optional.of(Bytes.wrap(value.clone())));
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    return write(key, Optional.empty());
  }

  private CompletionStage<Void> write(String key, Optional<Bytes> value) {
    Optional<Attached> there = attached;
    if (there.isEmpty()) {
      return CompletableFuture.failedStage(
          GossipException.unavailable(
              "this peer is not a member of its mesh yet: wait for Mesh.ready()", true));
    }
    return OpenCalls.get(there.get().system())
        .<GossipActor.Command, GossipActor.Written>ask(
            there.get().actor(),
            replyTo -> new GossipActor.Write(key, value, replyTo),
            WRITE_TIMEOUT)
        .handle((written, silence) -> {
          if (silence != null) {
            throw GossipException.unavailable(
                "it is unknown whether '%s' was published (%s); publish it again"
                    .formatted(key, silence.getMessage()),
                false);
          }
          written
              .refusal()
              .ifPresent(why -> {
                throw new GossipException("'" + key + "' was not published: " + why);
              });
          return null;
        });
  }

  @Override
  public Optional<byte[]> get(String key) {
    return entries.get(key).flatMap(AppEntry::value).map(Bytes::toArray);
  }

  @Override
  public SortedMap<String, byte[]> list(String prefix) {
    SortedMap<String, byte[]> found = new TreeMap<>();
    entries.forEach(entry ->
        entry
            .value()
            .filter(value -> entry.key().startsWith(prefix))
            .ifPresent(value -> found.put(entry.key(), value.toArray())));
    return found;
  }

  @Override
  public synchronized Subscription subscribe(String prefix, Listener listener) {
    if (subscriptions.size() >= MAX_SUBSCRIPTIONS) {
      throw new IllegalStateException(
          "there are " + MAX_SUBSCRIPTIONS + " subscriptions; close one first");
    }
    GossipSubscription added = new GossipSubscription(prefix, listener, subscriptions::remove);
    entries.forEach(entry -> {
      if (!entry.isTombstone()) {
        added.offer(entry);
      }
    });
    subscriptions.add(added);
    return added;
  }

  @Override
  public void contribute(String name, DoubleSupplier value) {
    if (name.equals(LOAD) || name.isEmpty() || name.length() > MAX_NAME) {
      throw new IllegalArgumentException(
          "'%s' cannot name an aggregate; use 1 to %d characters and not 'load'"
              .formatted(name, MAX_NAME));
    }
    synchronized (contributions) {
      if (contributions.size() >= MAX_CONTRIBUTIONS && !contributions.containsKey(name)) {
        throw new IllegalArgumentException(
            "'%s' cannot be added: this peer contributes to %d aggregates already"
                .formatted(name, MAX_CONTRIBUTIONS));
      }
      Contribution added = new Contribution(name, value);
      added.poll();
      contributions.put(name, added);
    }
  }

  /**
   * Returns this peer's current contributions to aggregates. Leaves out a value if it is not finite
   * or its supplier throws an exception.
   */
  Map<String, Double> contributions() {
    Map<String, Double> values = new HashMap<>();
    contributions.forEach((name, contribution) -> {
      double value = contribution.poll();
      if (Double.isFinite(value)) {
        values.put(name, value);
      }
    });
    return values;
  }

  /** Returns an aggregate over the mesh; empty until gossip has computed it. */
  public Optional<Aggregate> aggregate(String name) {
    return Optional.ofNullable(aggregates.get(name));
  }

  void updateAggregates(Map<String, Aggregate> latest) {
    aggregates = Map.copyOf(latest);
  }

  HashTree<AppEntry> entries() {
    return entries;
  }

  void updateEntries(HashTree<AppEntry> latest) {
    entries = latest;
  }

  /**
   * Tells the subscribers about a changed entry, after {@link #updateEntries} has stored the entry.
   */
  synchronized void onChanged(AppEntry entry) {
    subscriptions.forEach(it -> it.offer(entry));
  }
}
