package dev.mesh.memory.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.lock.Locks;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.machine.memory.StampedEntry;
import dev.mesh.protocols.GroupId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Starts a {@link Sweep} at every tick in each group that this peer leads, unless the group's
 * previous sweep is still under way.
 *
 * <p>A group is not swept for a minute if no entry in it can expire or lose its session in that
 * time. The next command that the group applies ends this pause.
 *
 * <p>Nothing is swept before the {@link MeshClock} has settled. {@link FutureEntries} ends the
 * entries that were written under a clock that was ahead.
 */
public final class ExpiryKeeper extends AbstractBehavior<ExpiryKeeper.Command> {
  /** The messages of this actor. */
  public sealed interface Command {}

  private enum Tick implements Command {
    TICK
  }

  /**
   * A sweep has ended; {@code pause} is empty if the sweep has failed, or if an entry may soon
   * expire or lose its session.
   */
  private record Swept(GroupId group, Optional<Pause> pause) implements Command {}

  /** A search for entries from the future has ended; {@code found} is empty if it has failed. */
  private record Searched(GroupId group, Optional<List<StampedEntry>> found) implements Command {}

  /** A removal of outlived entries has ended; {@code removed} is empty if it has failed. */
  private record Outlived(GroupId group, List<StampedEntry> removed) implements Command {}

  /**
   * A pause between sweeps: no entry needs to be removed before {@code untilMillis}, unless the
   * group applies another command.
   */
  private record Pause(long appliedIndex, long untilMillis) {}

  private static final long LOOK_AHEAD_MILLIS = 60_000;

  /**
   * The services of the peer that the keeper uses. All of them are thread-safe.
   *
   * @param led returns the groups that this peer leads, each with its applied index
   */
  public record Environment(
      Supplier<ReplicatedLog> log,
      Locks sessions,
      Supplier<Map<GroupId, Long>> led,
      MeshClock clock) {}

  private final MemorySettings settings;
  private final Environment peer;
  private final Set<GroupId> busy = new HashSet<>();
  private final Map<GroupId, Pause> pauses = new HashMap<>();
  private final Map<GroupId, FutureEntries> futureEntries = new HashMap<>();

  /** The groups with a search or a removal for {@link FutureEntries} under way. */
  private final Set<GroupId> busyWithFuture = new HashSet<>();

  public static Behavior<Command> create(MemorySettings settings, Environment peer) {
    Behavior<Command> keeper =
        Behaviors.setup(context ->
            Behaviors.withTimers(timers -> {
              timers.startTimerWithFixedDelay(Tick.TICK, settings.expiryInterval());
              return new ExpiryKeeper(context, settings, peer);
            }));
    return Behaviors.supervise(keeper).onFailure(SupervisorStrategy.restart());
  }

  private ExpiryKeeper(ActorContext<Command> context, MemorySettings settings, Environment peer) {
    super(context);
    this.settings = settings;
    this.peer = peer;
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessageEquals(Tick.TICK, this::onTick)
        .onMessage(Swept.class, this::onSwept)
        .onMessage(Searched.class, this::onSearched)
        .onMessage(Outlived.class, this::onOutlived)
        .build();
  }

  private Behavior<Command> onTick() {
    if (peer.clock().isSettled()) {
      peer.led().get().forEach(this::keep);
    }
    return this;
  }

  private void keep(GroupId group, long applied) {
    if (!keepsMemory(group)) {
      return;
    }
    if (!isPaused(group, applied) && busy.add(group)) {
      sweep(group, applied);
    }
    if (!busyWithFuture.contains(group)) {
      keepFutureEntries(group, applied);
    }
  }

  private boolean keepsMemory(GroupId group) {
    return group.value() >= 1 && group.value() <= settings.groups();
  }

  private boolean isPaused(GroupId group, long applied) {
    Pause pause = pauses.get(group);
    return pause != null
        && pause.appliedIndex() == applied
        && peer.clock().millis() < pause.untilMillis();
  }

  private void sweep(GroupId group, long applied) {
    long nowMillis = peer.clock().millis();
    Pause pause = new Pause(applied, nowMillis + LOOK_AHEAD_MILLIS);
    getContext()
        .pipeToSelf(
            newSweep(group, applied).run(nowMillis, pause.untilMillis()),
            (mayEndSoon, failure) ->
                new Swept(
                    group, failure != null || mayEndSoon ? Optional.empty() : Optional.of(pause)));
  }

  private Behavior<Command> onSwept(Swept swept) {
    swept.pause().ifPresent(pause -> pauses.put(swept.group(), pause));
    busy.remove(swept.group());
    return this;
  }

  private Sweep newSweep(GroupId group, long applied) {
    return new Sweep(peer.log().get(), peer.sessions(), group, applied);
  }

  private void keepFutureEntries(GroupId group, long applied) {
    FutureEntries entries = futureEntries.computeIfAbsent(group, any -> new FutureEntries());
    long nowMillis = peer.clock().millis();
    List<StampedEntry> outlived = entries.outlived(nowMillis, MeshClock.monotonicMillis());
    if (entries.needsSearch(nowMillis, MeshClock.monotonicMillis())) {
      busyWithFuture.add(group);
      getContext()
          .pipeToSelf(
              newSweep(group, applied).findFutureEntries(nowMillis),
              (found, failure) -> new Searched(group, Optional.ofNullable(found)));
    } else if (!outlived.isEmpty()) {
      busyWithFuture.add(group);
      getContext()
          .pipeToSelf(
              newSweep(group, applied).dropOutlived(outlived),
              (done, failure) -> new Outlived(group, failure == null ? outlived : List.of()));
    }
  }

  private Behavior<Command> onSearched(Searched searched) {
    FutureEntries entries = futureEntries.get(searched.group());
    if (busyWithFuture.remove(searched.group()) && searched.found().isPresent()) {
      entries.onFound(searched.found().get(), peer.clock().millis(), MeshClock.monotonicMillis());
    }
    return this;
  }

  private Behavior<Command> onOutlived(Outlived outlived) {
    if (busyWithFuture.remove(outlived.group())) {
      futureEntries.get(outlived.group()).onRemoved(outlived.removed());
    }
    return this;
  }
}
