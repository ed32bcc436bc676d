package dev.mesh.peer.operations;

import dev.mesh.groups.link.EventLoop;
import dev.mesh.groups.link.UnreachableLinks;
import dev.mesh.peer.shards.Shards;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Diagnosis.PeerCheck;
import dev.mesh.protocols.directory.LeaderLoad;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.security.PeerKeys;
import dev.mesh.task.service.AttemptCounts;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Answers {@link HealthCheck}: whether this peer takes work, the state of its disk and certificate,
 * whether it limits the rate of tasks, whether handlers hang, and whether ledgers stall.
 */
public final class PeerHealthActor {
  /** The used share of the disk above which the peer warns. */
  private static final double DISK_WARNING_SHARE = 0.85;

  private static final Duration SLOW_SYNC = Duration.ofMillis(100);
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);
  private static final int PERCENT = 100;

  private final PeerState state;
  private final Store store;
  private final Shards shards;
  private final AttemptCounts attempts;
  private final UnreachableLinks links;

  private final Optional<PeerKeys> keys;
  private Optional<LeaderLoad> load = Optional.empty();
  private Optional<Finding> busyLeader = Optional.empty();

  private enum Sample {
    NOW
  }

  private PeerHealthActor(
      PeerState state, Store store, Optional<PeerKeys> keys, Shards shards, ActorSystem<?> system) {
    this.attempts = AttemptCounts.get(system);
    this.links = UnreachableLinks.get(system);
    this.keys = keys;
    this.state = state;
    this.store = store;
    this.shards = shards;
  }

  /** A question from any peer, this one included. */
  public record Ask(ActorRef<Answer> replyTo) implements WireMessage {}

  record Answer(PeerId peer, PeerCheck check, List<LedgerStall> stalls) implements WireMessage {
    Answer {
      stalls = Objects.requireNonNullElse(stalls, List.of()); // absent from older builds
    }
  }

  /** Creates the actor. It reads the disk's free space, so its dispatcher must allow blocking. */
  public static Behavior<Ask> create(
      PeerState state,
      Store store,
      Optional<PeerKeys> keys,
      Shards shards,
      Supplier<List<LedgerStall>> stalls) {
    return Behaviors.setup(
            context -> {
              CompletableFuture<EventLoop> loop = EventLoop.of(context.getSystem());
              PeerHealthActor actor =
                  new PeerHealthActor(state, store, keys, shards, context.getSystem());
              return Behaviors.withTimers(timers -> {
                timers.startTimerWithFixedDelay(Sample.NOW, SAMPLE_INTERVAL);
                return Behaviors.receive(Object.class)
                    .onMessage(Ask.class, ask -> actor.answer(ask, stalls.get()))
                    .onMessageEquals(Sample.NOW, () -> actor.sample(loop.join()))
                    .build();
              });
            })
        .narrow();
  }

  private Behavior<Object> answer(Ask ask, List<LedgerStall> stalls) {
    ask.replyTo().tell(new Answer(state.self(), check(), stalls));
    return Behaviors.same();
  }

  private Behavior<Object> sample(EventLoop loop) {
    LeaderLoad now = new LeaderLoad(System.nanoTime(), loop.processorNanos(), state.groupsLed());
    busyLeader = load.flatMap(before -> now.warningSince(before, state.self(), state.directory()));
    load = Optional.of(now);
    return Behaviors.same();
  }

  private PeerCheck check() {
    List<Finding> warnings = new ArrayList<>();
    fullDisk().ifPresent(warnings::add);
    slowDisk().ifPresent(warnings::add);
    busyLeader.ifPresent(warnings::add);
    warnings.addAll(links.findings(state.self()));
    warnings.addAll(attempts.slots().warnings(state.self()));
    keys.ifPresent(it -> warnings.addAll(it.warnings(state.self(), Instant.now())));
    Map<String, Integer> counts = new HashMap<>();
    shards.hosted().forEach((type, numbers) -> counts.put(type, numbers.size()));
    return new PeerCheck(trouble(), warnings, counts);
  }

  private Optional<Finding> trouble() {
    PeerState.Condition condition = state.condition();
    return switch (condition.mode()) {
      case NORMAL -> Optional.empty();
      case STARTING ->
          Optional.of(
              new Finding(
                  "%s is starting: %s".formatted(state.self(), condition.detail()),
                  "wait; if it takes minutes, read its log"));
      case READ_ONLY ->
          Optional.of(
              new Finding(
                  "%s is read-only: %s".formatted(state.self(), condition.detail()),
                  store.diskFullReason().isPresent()
                      ? "free space on its disk; it then recovers by itself"
                      : "check its network and the peers that it does not reach; it recovers by itself"));
    };
  }

  private Optional<Finding> fullDisk() {
    try {
      FileStore disk = Files.getFileStore(store.folder());
      long all = disk.getTotalSpace();
      double used = all == 0 ? 0 : 1 - (double) disk.getUsableSpace() / all;
      return used <= DISK_WARNING_SHARE
          ? Optional.empty()
          : Optional.of(
              new Finding(
                  "the disk of %s is %d%% full".formatted(state.self(), (int) (PERCENT * used)),
                  "free space there: it holds %s".formatted(store.folder())));
    } catch (IOException e) {
      return Optional.of(
          new Finding(
              "the free space of %s cannot be read: %s".formatted(state.self(), e),
              "check the folder %s there".formatted(store.folder())));
    }
  }

  private Optional<Finding> slowDisk() {
    Duration sync = Duration.ofNanos(store.stats().syncNanos());
    return sync.compareTo(SLOW_SYNC) <= 0
        ? Optional.empty()
        : Optional.of(
            new Finding(
                "the disk of %s takes %d ms for an fsync".formatted(state.self(), sync.toMillis()),
                "find out what else uses it, or use a faster disk: every write waits for it"));
  }
}
