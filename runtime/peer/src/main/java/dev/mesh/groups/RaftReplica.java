package dev.mesh.groups;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.groups.calls.LeaderService;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.groups.calls.ProposalHold;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.persistence.raftlog.LogWriter;
import dev.mesh.persistence.store.DamagedRowException;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Message;
import dev.mesh.protocols.raft.Raft;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.Timer;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * One replica of a Raft group: the actor around a {@link Raft} core. It holds no rule of the
 * protocol. Where to look:
 *
 * <ul>
 *   <li>which message becomes which input of the core: {@link #createReceive}
 *   <li>what is done for each effect of the core: {@link EffectExecutor}
 *   <li>commands and reads of clients, and their answers: {@link ClientRequests}
 *   <li>changes of members and of the leader: {@link AdminRequests}
 *   <li>what a new leader proposes first: {@link TermOpening}
 *   <li>how long commands wait to share an entry: {@link BatchPace}
 *   <li>when the log is compacted: {@link LogCompactor}
 * </ul>
 *
 * <p><b>Batching.</b> The core first takes all messages that wait in the mailbox. Then one {@link
 * #flush} carries out their effects together: one write to the log, and one message to each
 * follower.
 *
 * <p><b>Failure.</b> If the log or the state machine fails, the actor stops; {@link ReplicaManager}
 * says what happens then.
 */
final class RaftReplica extends AbstractBehavior<GroupMessage> {

  /** A message of this actor to itself. */
  sealed interface Event extends GroupMessage {}

  private enum Turn implements Event {
    TAKE_LOCAL_PROPOSALS,
    FLUSH
  }

  /** Hands over leadership, because this peer is about to stop. */
  record Retire() implements Event {}

  /** Carries an input for the Raft core through the mailbox. */
  record CoreInput(Input input) implements Event {}

  private record TimerFired(Timer timer) implements Event {}

  /** Backpressure or a pause has ended: the state machine gets entries again. */
  record MachineWritable() implements Event {}

  record StorageFailed(Throwable cause) implements Event {}

  private record DamageFound(DamagedRowException damage) implements Event {}

  /**
   * The parts that a replica consists of.
   *
   * @param local the entry point for proposals from this JVM
   * @param leaderService the service that runs while this replica is the leader
   * @param openingCommands see {@link StateMachineFactory#openingCommands}
   * @param statusListener called on the replica's thread after each change of the replica's status
   */
  record Parts(
      GroupId group,
      PeerId self,
      Raft raft,
      Storage storage,
      RaftTransport transport,
      LocalReplica local,
      Optional<LeaderService> leaderService,
      Optional<Supplier<CompletionStage<List<Bytes>>>> openingCommands,
      Consumer<GroupStatus> statusListener) {}

  /**
   * The replica's data on disk.
   *
   * @param applied the last entry that the machine had applied when it was opened
   */
  record Storage(Store store, LogWriter log, StateMachine machine, SnapshotMark applied) {}

  private final Parts parts;
  private final Raft raft;
  private final ActorRef<GroupMessage> self;
  private final RaftTimers timers;
  private final ClientRequests clients;
  private final AdminRequests admins;

  private final LogCompactor compactor;
  private final EffectExecutor effects;
  private final BooleanSupplier isHeld;
  private final SealGate seal;
  private final TermOpening opening;
  private final BatchPace pace;
  private boolean flushScheduled;
  private boolean stopped;

  /** A failure outside the mailbox. The next message ends the actor, whatever that message is. */
  private Optional<RuntimeException> failure = Optional.empty();

  static Behavior<GroupMessage> create(Parts parts, GroupSettings settings) {
    return Behaviors.setup(context -> new RaftReplica(context, parts, settings));
  }

  private RaftReplica(ActorContext<GroupMessage> context, Parts parts, GroupSettings settings) {
    super(context);
    StateMachine machine = parts.storage().machine();
    this.parts = parts;
    this.raft = parts.raft();
    this.self = context.getSelf();
    this.timers = new RaftTimers(this::onTimer);
    FeatureGate gate = FeatureGate.get(context.getSystem());
    this.clients = new ClientRequests(machine, settings, parts.local(), gate::level);
    ProposalHold hold = ProposalHold.get(context.getSystem());
    Runnable onHoldEnded = () -> self.tell(Turn.FLUSH);
    this.isHeld = () -> isLeader() && hold.defers(onHoldEnded);
    this.seal = SealGate.get(context.getSystem());
    this.opening = new TermOpening(parts.openingCommands(), clients, onHoldEnded);
    this.pace = new BatchPace(clients, this::scheduleFlush);
    this.admins = new AdminRequests(parts.self(), raft);
    this.compactor = new LogCompactor(raft, machine, settings, parts.storage().store()::spareBytes);
    this.effects =
        new EffectExecutor(
            parts,
            settings,
            new EffectExecutor.Collaborators(
                timers,
                clients,
                admins,
                new StatusReporter(parts),
                new ServiceRunner(parts.leaderService(), new ServiceLog()),
                opening,
                gate),
            self,
            this::step);
    parts.local().open(() -> self.tell(Turn.TAKE_LOCAL_PROPOSALS));
    parts.transport().onShortHeartbeat(Optional.of(this::onShortHeartbeat));
    effects.execute(raft.start());
  }

  @Override
  public Receive<GroupMessage> createReceive() {
    return newReceiveBuilder()
        .onMessage(GroupMessage.class, any -> failure.isPresent(), any -> onCoreFailed())
        .onMessageEquals(Turn.FLUSH, this::onFlush)
        .onMessage(CoreInput.class, it -> step(it.input()))
        .onMessage(RaftEnvelope.class, it -> step(it.toInput()))
        .onMessage(GroupCall.Propose.class, this::onPropose)
        .onMessageEquals(Turn.TAKE_LOCAL_PROPOSALS, this::onLocalProposals)
        .onMessage(GroupCall.Read.class, this::onRead)
        .onMessage(GroupCall.Query.class, this::onQuery)
        .onMessage(GroupCall.Reconfigure.class, it -> step(admins.reconfigure(it)))
        .onMessage(GroupCall.Transfer.class, it -> step(admins.transfer(it)))
        .onMessage(GroupCall.GetLeaderStatus.class, this::onGetLeaderStatus)
        .onMessage(GroupCall.GetReplicaStatus.class, this::onGetReplicaStatus)
        .onMessage(ConfirmRemoval.class, this::onConfirmRemoval)
        .onMessage(Retire.class, retire -> step(new Input.Retire()))
        .onMessage(TimerFired.class, this::onTimerFired)
        .onMessage(MachineWritable.class, this::onMachineWritable)
        .onMessage(StorageFailed.class, this::onStorageFailed)
        .onMessage(DamageFound.class, this::onDamageFound)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  // Requests of clients.

  private Behavior<GroupMessage> onPropose(GroupCall.Propose propose) {
    if (isLeader()) {
      clients.gather(propose);
      scheduleFlush();
    } else {
      List<Long> ids = propose.commands().stream().map(GroupCall.Command::id).toList();
      propose.replyTo().tell(new GroupCall.NotLeader(ids, otherLeader()));
    }
    return this;
  }

  private Behavior<GroupMessage> onLocalProposals() {
    if (isLeader()) {
      parts.local().drain(clients::gather);
      scheduleFlush();
    } else {
      parts.local().drain(parts.local()::reroute);
    }
    return this;
  }

  private Behavior<GroupMessage> onRead(GroupCall.Read read) {
    if (isLeader()) {
      return step(readOf(clients.read(read)));
    }
    read.replyTo().tell(new GroupCall.NotLeader(read.ids(), otherLeader()));
    return this;
  }

  private static Input readOf(long id) {
    return new Input.Read(id, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  private Behavior<GroupMessage> onQuery(GroupCall.Query query) {
    clients.query(query, raft.appliedIndex());
    return this;
  }

  /** Takes the requests of the leader service. */
  private final class ServiceLog implements LeaderService.Log {
    @Override
    public void propose(Bytes command, LeaderService.Proposal proposal) {
      clients.gather(command, proposal);
      scheduleFlush();
    }

    @Override
    public void confirmLeadership(Runnable onConfirmed) {
      self.tell(new CoreInput(readOf(clients.read(onConfirmed))));
    }

    @Override
    public void reportDamage(DamagedRowException damage) {
      self.tell(new DamageFound(damage));
    }
  }

  // Requests of operators, of the replica balancer and of this peer's replica manager.

  private Behavior<GroupMessage> onGetLeaderStatus(GroupCall.GetLeaderStatus request) {
    request
        .replyTo()
        .tell(
            isLeader()
                ? new GroupCall.LeaderStatus(effects.status())
                : admins.refusal("this peer does not lead " + parts.group().describe()));
    return this;
  }

  private Behavior<GroupMessage> onGetReplicaStatus(GroupCall.GetReplicaStatus request) {
    request.replyTo().tell(GroupCall.ReplicaStatus.running(effects.status()));
    return this;
  }

  private Behavior<GroupMessage> onConfirmRemoval(ConfirmRemoval request) {
    boolean isMemberAgain =
        raft.membership().isMember(parts.self()) && raft.membershipIndex() > request.membersIndex();
    if (!isMemberAgain) {
      request.replyTo().tell(new ReplicaManager.RemovalConfirmed(parts.group()));
    }
    return this;
  }

  // Timers and heartbeats.

  /**
   * Handles the heartbeat timer at once. The other timers go through the mailbox, so that the core
   * first gets the leader's messages that have already arrived.
   */
  private void onTimer(Timer timer) {
    Input fired = new Input.TimerFired(timer);
    if (stepIdle(fired)) {
      return;
    }
    if (timer == Timer.HEARTBEAT) {
      stepOutsideMailbox(fired, true);
    } else {
      self.tell(new TimerFired(timer));
    }
  }

  /**
   * Passes a fired timer to the core, unless an earlier message in the mailbox has restarted the
   * timer. Otherwise a follower could time out although it has just heard from its leader.
   */
  private Behavior<GroupMessage> onTimerFired(TimerFired fired) {
    flush();
    return timers.isSet(fired.timer()) ? this : step(new Input.TimerFired(fired.timer()));
  }

  /**
   * Handles a short heartbeat or the answer to one, and flushes at once. A follower's answer needs
   * no flush unless it has a newer term.
   */
  private void onShortHeartbeat(RaftEnvelope heartbeat) {
    Input received = heartbeat.toInput();
    if (!stepIdle(received)) {
      boolean isUsualAnswer =
          heartbeat.message() instanceof Message.ShortHeartbeatResponse
              && heartbeat.message().term() <= raft.term();
      stepOutsideMailbox(received, !isUsualAnswer);
    }
  }

  /** Handles the input only if the group is idle. Returns whether the input was handled. */
  private boolean stepIdle(Input input) {
    if (stopped || compactor.isNeeded() || isOpening()) {
      return false;
    }
    Optional<List<Effect>> idle = raft.stepIdle(input);
    idle.ifPresent(all -> all.forEach(effects::execute));
    return idle.isPresent();
  }

  /**
   * Handles an input on the event loop, but not as a message of this actor. Heartbeats come this
   * way, because they are the most frequent messages of a peer with little work.
   */
  private void stepOutsideMailbox(Input input, boolean flush) {
    if (stopped) {
      return;
    }
    try {
      raft.step(input);
      if (flush) {
        flush();
      }
    } catch (RuntimeException e) {
      stopped = true;
      failure = Optional.of(e);
      self.tell(Turn.FLUSH);
    }
  }

  // The core.

  private Behavior<GroupMessage> step(Input input) {
    raft.step(input);
    scheduleFlush();
    return this;
  }

  /** Queues a flush behind everything that waits in the mailbox. */
  private void scheduleFlush() {
    if (!flushScheduled) {
      flushScheduled = true;
      self.tell(Turn.FLUSH);
    }
  }

  private Behavior<GroupMessage> onFlush() {
    flushScheduled = false;
    flush();
    return this;
  }

  private void flush() {
    compactor.nextCompaction().ifPresent(raft::step);
    raft.step(new Input.DiskBusy(parts.storage().log().busyReason()));
    if (isOpening() && effects.hasAppliedEarlierTerms()) {
      opening.advance(raft.term()).ifPresent(raft::step);
    }
    boolean gathersOn = parts.leaderService().isEmpty() && pace.defers(); // a service has its own
    if (seal.refuses(parts.group())) {
      clients.refuseGathered(MeshSeal.REFUSAL);
    } else if (!gathersOn && !isOpening() && !isHeld.getAsBoolean()) {
      clients.takeBatches().forEach(raft::step);
    }
    effects.execute(raft.flush());
    pace.flushIfDue();
  }

  private Behavior<GroupMessage> onMachineWritable(MachineWritable writable) {
    effects.resumeApplying();
    return this;
  }

  private boolean isOpening() {
    return isLeader() && !opening.isOpen(raft.term());
  }

  private boolean isLeader() {
    return raft.role() == Role.LEADER;
  }

  private Optional<PeerId> otherLeader() {
    return raft.leader().filter(leader -> !leader.equals(parts.self()));
  }

  // Failure and shutdown.

  private Behavior<GroupMessage> onCoreFailed() {
    throw failure.orElseThrow();
  }

  private Behavior<GroupMessage> onStorageFailed(StorageFailed failed) {
    throw new IllegalStateException(
        "%s cannot be written: %s; restart this peer to recover its replica"
            .formatted(parts.group(), failed.cause().getMessage()),
        failed.cause());
  }

  private Behavior<GroupMessage> onDamageFound(DamageFound found) {
    throw found.damage();
  }

  private Behavior<GroupMessage> onPostStop(PostStop signal) {
    stopped = true;
    timers.cancelAll();
    pace.cancel();
    parts.transport().onShortHeartbeat(Optional.empty());
    effects.close();
    clients.close();
    parts.local().close();
    return this;
  }
}
