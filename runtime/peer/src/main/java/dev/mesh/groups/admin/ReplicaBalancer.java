package dev.mesh.groups.admin;

import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.libraries.RepeatedWarnings;
import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.ReplicaPlan;
import dev.mesh.protocols.directory.ReplicaStep;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the directory complete, and moves the replicas of all groups to where the hash ring places
 * them. One balancer runs at every peer. Only the balancer at the leader of group 0 acts; the
 * others just track which peers are reachable.
 *
 * <p>The balancer works in rounds, one at a time. A round does the first of these steps that is
 * needed:
 *
 * <ol>
 *   <li>{@link #beginRound}: create the directory of a new mesh, or register peers that are new or
 *       have moved.
 *   <li>{@link #onStatuses}: record the membership changes that the directory does not have yet.
 *   <li>Remove from the registry the peers that are leaving and no longer hold a replica.
 *   <li>{@link #take}: take the next step of {@link ReplicaPlan} for each group.
 * </ol>
 *
 * <p>All state is in the directory and the groups. So it is safe for a balancer to crash after
 * making a change and before recording it: the next balancer learns of the change from the group.
 * For the same reason, two balancers can safely act at the same time. That happens while an old
 * leader does not know yet that it was replaced.
 */
public final class ReplicaBalancer extends AbstractBehavior<ReplicaBalancer.Command> {
  /** The actor's name below the guardian. */
  public static final String NAME = "replica-balancer";

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaBalancer.class);

  /**
   * The ticks between two rounds while nothing seems to change. Such rounds are rare because each
   * one queries all groups. They are still needed: an operator may add members to a group that has
   * no replica here, and only a round notices such a change.
   */
  private static final int TICKS_BETWEEN_QUIET_ROUNDS = 60;

  /**
   * The ticks between two such rounds while a leader waits for its successor to catch up, or an
   * avoided peer may win an election. A mesh with many groups waits one tick for every {@link
   * #STATUSES_PER_TICK} groups, if that is longer.
   */
  private static final int TICKS_BETWEEN_WATCHFUL_ROUNDS = 3;

  private static final int STATUSES_PER_TICK = 64;

  /**
   * The pause after a round that has changed something, so that others can see the change. Also the
   * time between ticks while a new mesh has no directory.
   */
  private static final Duration SHORT_PAUSE = Duration.ofMillis(50);

  public sealed interface Command {}

  private enum Tick implements Command {
    REGULAR,
    SOON
  }

  /** The state of the mesh, as far as it is known without asking the groups. */
  private record View(
      long directoryVersion,
      Set<PeerId> reachable,
      Set<PeerId> lost,
      Set<PeerId> doubtful,
      Map<GroupId, Membership> held) {}

  private record Statuses(Map<GroupId, GroupStatus> statuses) implements Command {}

  private record RegistrationsDone(boolean changed, Throwable failure) implements Command {}

  private record CommandsDone(boolean changed, Throwable failure) implements Command {}

  private record StepDone(GroupId group, ReplicaStep step, Throwable failure) implements Command {}

  /**
   * The dependencies of a balancer. Suppliers are called on the actor's thread and must not block.
   *
   * @param isLeader whether this peer leads group 0
   * @param directory the latest directory that this peer knows; {@link InitialDirectory} in a new
   *     mesh
   * @param members the cluster's members that are known peers of this mesh
   * @param doubtful the peers that should get no further groups to lead
   * @param held the members of each group that has a replica here
   * @param propose proposes a command to group 0; its stages end within a bounded time
   * @param nowMillis a monotonic clock
   */
  public record Environment(
      PeerId self,
      BooleanSupplier isLeader,
      Supplier<Directory> directory,
      Supplier<Map<PeerId, ClusterMember>> members,
      Supplier<Set<PeerId>> doubtful,
      Supplier<Map<GroupId, Membership>> held,
      GroupAdmin admin,
      Function<DirectoryCommand, CompletionStage<DirectoryAnswer>> propose,
      LongSupplier nowMillis) {}

  private final Environment environment;
  private final RepeatedWarnings warnings = new RepeatedWarnings();
  private final BalancerSettings settings;
  private final TimerScheduler<Command> timers;
  private final PresenceTracker presence;
  private final GroupPauses pauses;

  /** The view of the last round, if that round has found nothing to do. */
  private Optional<View> quietView = Optional.empty();

  private int ticksUntilRound;
  private boolean inRound;
  private boolean changed;
  private int stepsUnderWay;

  public static Behavior<Command> create(Environment environment, BalancerSettings settings) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(
            timers -> new ReplicaBalancer(context, timers, environment, settings)));
  }

  private ReplicaBalancer(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Environment environment,
      BalancerSettings settings) {
    super(context);
    this.environment = environment;
    this.settings = settings;
    this.timers = timers;
    this.presence = new PresenceTracker(environment.self(), settings.replaceAfter().toMillis());
    this.pauses = new GroupPauses(settings.transferPause().toMillis());
    timers.startTimerWithFixedDelay(Tick.REGULAR, settings.interval());
    context.getSelf().tell(Tick.SOON);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, this::onTick)
        .onMessage(RegistrationsDone.class, this::onRegistrationsDone)
        .onMessage(CommandsDone.class, this::onCommandsDone)
        .onMessage(Statuses.class, this::onStatuses)
        .onMessage(StepDone.class, this::onStepDone)
        .build();
  }

  private Behavior<Command> onTick(Tick tick) {
    Directory directory = environment.directory().get();
    presence.observe(directory, environment.members().get(), nowMillis());
    if (!inRound && environment.isLeader().getAsBoolean() && isRoundDue(directory)) {
      inRound = true;
      changed = false;
      quietView = Optional.empty();
      beginRound(directory);
    } else if (!inRound && !directory.isFounded()) {
      // A new mesh serves nobody until the first leader has created the directory.
      timers.startSingleTimer(Tick.SOON, SHORT_PAUSE);
    }
    return this;
  }

  private boolean isRoundDue(Directory directory) {
    ticksUntilRound--;
    return ticksUntilRound <= 0
        || !quietView.equals(Optional.of(view(directory)))
        || !presence.registrations(directory).isEmpty();
  }

  private View view(Directory directory) {
    return new View(
        directory.version(),
        presence.reachable(),
        presence.lost(),
        environment.doubtful().get(),
        environment.held().get());
  }

  private void beginRound(Directory directory) {
    if (!directory.isFounded()) {
      propose(List.of(new DirectoryCommand.FoundMesh(directory)), CommandsDone::new);
    } else {
      propose(presence.registrations(directory), RegistrationsDone::new);
    }
  }

  /**
   * Continues the round unless a peer was registered or a proposal failed. If a registration is
   * refused because the mesh is full, the round must still continue.
   */
  private Behavior<Command> onRegistrationsDone(RegistrationsDone done) {
    if (done.changed() || done.failure() != null) {
      return onCommandsDone(new CommandsDone(done.changed(), done.failure()));
    }
    Set<GroupId> groups = environment.directory().get().groups().keySet();
    getContext()
        .pipeToSelf(
            LeaderStatuses.of(environment.admin(), groups, settings.statusTimeout()),
            (statuses, failure) -> new Statuses(statuses));
    return this;
  }

  private Behavior<Command> onStatuses(Statuses received) {
    Map<GroupId, GroupStatus> statuses = received.statuses();
    Directory directory = environment.directory().get();
    List<DirectoryCommand> records = missingRecords(directory, statuses);
    if (!records.isEmpty()) {
      return propose(records, CommandsDone::new);
    }
    ReplicaPlan plan =
        new ReplicaPlan(
            directory,
            presence.reachable(),
            presence.lost(),
            environment.doubtful().get(),
            settings.maxMoves());
    List<DirectoryCommand> removals =
        plan.removable(statuses).stream()
            .<DirectoryCommand>map(DirectoryCommand.Remove::new)
            .toList();
    if (!removals.isEmpty()) {
      return propose(removals, CommandsDone::new);
    }
    return takeSteps(directory, statuses, plan);
  }

  private Behavior<Command> takeSteps(
      Directory directory, Map<GroupId, GroupStatus> statuses, ReplicaPlan plan) {
    SortedMap<GroupId, ReplicaStep> steps = plan.steps(statuses, pauses.paused(nowMillis()));
    if (steps.isEmpty() && isQuiet(directory, statuses)) {
      quietView = Optional.of(view(directory));
      ticksUntilRound = ticksOfRest(directory, statuses, plan);
    }
    steps.entrySet().removeIf(step -> mustWait(step.getValue(), statuses.get(step.getKey()), plan));
    if (steps.size() > 1 && steps.get(GroupId.META) instanceof ReplicaStep.TransferLeadership) {
      // Group 0 cannot record other steps while its leader changes. A weak peer would take long
      // for those steps, so it leaves them to its successor.
      boolean isWeak = directory.leaders().avoided().containsKey(environment.self());
      steps.keySet().removeIf(group -> group.equals(GroupId.META) != isWeak);
    }
    steps.forEach((group, step) -> take(step, statuses.get(group)));
    return steps.isEmpty() ? endRound() : this;
  }

  private int ticksOfRest(
      Directory directory, Map<GroupId, GroupStatus> statuses, ReplicaPlan plan) {
    boolean isWatchful =
        !directory.leaders().avoided().isEmpty()
            || statuses.values().stream()
                .flatMap(it -> plan.successorsOf(it.replica(), it.group()).stream())
                .anyMatch(presence.reachable()::contains);
    return isWatchful
        ? Math.max(TICKS_BETWEEN_WATCHFUL_ROUNDS, statuses.size() / STATUSES_PER_TICK)
        : TICKS_BETWEEN_QUIET_ROUNDS;
  }

  /**
   * Returns whether every group has answered, and no group has an uncommitted membership change, a
   * learner or a pause after a failed step.
   */
  private boolean isQuiet(Directory directory, Map<GroupId, GroupStatus> statuses) {
    return statuses.keySet().equals(directory.groups().keySet())
        && statuses.values().stream()
            .allMatch(status ->
                status.configuration().committed() && status.members().learners().isEmpty())
        && pauses.paused(nowMillis()).isEmpty();
  }

  /**
   * Returns whether a step must wait because the group's leadership was transferred recently. Only
   * leadership transfers wait, and only if the current leader stays in the group. A leader that
   * must leave the group hands over at once.
   */
  private boolean mustWait(ReplicaStep step, GroupStatus status, ReplicaPlan plan) {
    return step instanceof ReplicaStep.TransferLeadership
        && plan.targetReplicas(status.group()).contains(status.replica())
        && !pauses.canTransfer(status.group(), nowMillis());
  }

  /** Returns the committed membership changes that are not yet in the directory. */
  private static List<DirectoryCommand> missingRecords(
      Directory directory, Map<GroupId, GroupStatus> statuses) {
    List<DirectoryCommand> records = new ArrayList<>();
    for (GroupStatus status : statuses.values()) {
      GroupStatus.Configuration latest = status.configuration();
      long recorded = directory.groups().get(status.group()).membersIndex();
      if (latest.committed() && latest.index() > recorded) {
        records.add(
            new DirectoryCommand.MembersChanged(status.group(), latest.members(), latest.index()));
      }
    }
    return records;
  }

  /** Proposes these commands one after the other. Those that are refused are logged and skipped. */
  private Behavior<Command> propose(
      List<DirectoryCommand> commands, BiFunction<Boolean, Throwable, Command> result) {
    CompletionStage<Boolean> all = CompletableFuture.completedStage(false);
    for (DirectoryCommand command : commands) {
      all = all.thenCompose(before -> propose(command).thenApply(done -> before || done));
    }
    getContext().pipeToSelf(all, (done, failure) -> result.apply(failure == null && done, failure));
    return this;
  }

  private CompletionStage<Boolean> propose(DirectoryCommand command) {
    return environment
        .propose()
        .apply(command)
        .thenApply(answer -> {
          answer.refusal().ifPresent(why -> warnings.log(LOG, command + " is refused: " + why));
          return answer.isDone();
        });
  }

  private Behavior<Command> onCommandsDone(CommandsDone done) {
    if (done.failure() != null) {
      warnings.log(LOG, "The directory could not be changed: " + reason(done.failure()));
    }
    changed = done.changed();
    return endRound();
  }

  private void take(ReplicaStep step, GroupStatus status) {
    GroupId group = status.group();
    stepsUnderWay++;
    CompletionStage<?> taken =
        step instanceof ReplicaStep.Reconfigure it
            ? reconfigure(group, it.after(status.members()))
            : environment.admin().transfer(group, step.peer());
    getContext().pipeToSelf(taken, (done, failure) -> new StepDone(group, step, failure));
  }

  private CompletionStage<Boolean> reconfigure(GroupId group, Membership next) {
    return environment
        .admin()
        .reconfigure(group, next)
        .thenCompose(index -> propose(new DirectoryCommand.MembersChanged(group, next, index)));
  }

  private Behavior<Command> onStepDone(StepDone done) {
    GroupId group = done.group();
    if (done.failure() != null) {
      pauses.onFailure(group, nowMillis());
      warnings.log(LOG, "%s: %s failed: %s".formatted(group, done.step(), reason(done.failure())));
    } else {
      changed = true;
      pauses.onSuccess(group);
      if (done.step() instanceof ReplicaStep.TransferLeadership) {
        LOG.debug("{}: {} is done", group, done.step());
        pauses.onTransfer(group, nowMillis());
      } else {
        LOG.info("{}: {} is done", group, done.step());
      }
    }
    stepsUnderWay--;
    return stepsUnderWay == 0 ? endRound() : this;
  }

  private Behavior<Command> endRound() {
    inRound = false;
    if (changed) {
      timers.startSingleTimer(Tick.SOON, SHORT_PAUSE);
    }
    return this;
  }

  private static String reason(Throwable failure) {
    return Failures.unwrap(failure).getMessage();
  }

  private long nowMillis() {
    return environment.nowMillis().getAsLong();
  }
}
