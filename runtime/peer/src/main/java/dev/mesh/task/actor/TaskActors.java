package dev.mesh.task.actor;

import dev.mesh.clock.MeshClock;
import dev.mesh.groups.calls.LeaderService;
import dev.mesh.lock.Locks;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.dispatch.EndedRuns;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.task.service.Executions;
import dev.mesh.task.service.TaskSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The door to this peer's task actors, which all run on the event loop of the groups. Thread-safe.
 *
 * <pre>
 * tasks        {@link TasksActor}    starts and supervises the others
 *   auction-N  {@link AuctionActor}  one for each ledger of which this peer has a replica
 *   worker     {@link WorkerActor}   bids at all ledgers, and runs the handlers
 *   calls      {@link CallsActor}    sends the calls of applications, see {@link LedgerClient}
 * </pre>
 */
public final class TaskActors {
  /**
   * The services of the peer that the actors use. All of them are thread-safe.
   *
   * @param send sends a message to another peer, on the event loop
   * @param replica returns the status of this peer's replica of a group
   * @param present returns the live, failed and stopped workers
   * @param readOnly returns the reason why this peer refuses writes now, if it does
   * @param locate asks the sharded entity of a ledger for its leader; the answer goes to {@link
   *     #updateLeader}
   * @param reputation returns the reputation of a peer, 0 to 1
   * @param recordRuns records the results of handlers at a peer
   * @param ring returns the ring for tasks that are placed by hash
   */
  public record Environment(
      PeerId self,
      BiConsumer<PeerId, Bytes> send,
      Supplier<Directory> directory,
      Function<GroupId, Optional<GroupStatus>> replica,
      Supplier<WorkerLiveness> present,
      Supplier<Optional<String>> readOnly,
      ToDoubleFunction<PeerId> reputation,
      BiConsumer<PeerId, EndedRuns> recordRuns,
      Supplier<HashPlacement> ring,
      IntConsumer locate) {
    int ledgers() {
      return directory.get().ledgers().size();
    }

    Optional<GroupStatus> replicaOf(int ledger) {
      return directory.get().ledgers().stream().skip(ledger).findFirst().flatMap(replica);
    }
  }

  /**
   * The tasks at this peer's worker.
   *
   * @param moved the number of tasks that were given back before they started
   */
  public record WorkerLoad(int running, int waiting, long moved) {}

  private final Environment peer;
  private final TaskSettings settings;
  private final TaskRouter router;
  private final Map<GroupId, DeskHost> replicas = new ConcurrentHashMap<>();
  private volatile Optional<ActorRef<TaskMessage>> parent = Optional.empty();
  private volatile WorkerLoad load = new WorkerLoad(0, 0, 0);

  public TaskActors(Environment peer, TaskSettings settings) {
    this.peer = peer;
    this.settings = settings;
    this.router = new TaskRouter(peer);
  }

  /** Creates the client for calls. The mesh must be founded, so that its ledgers are known. */
  public LedgerClient createClient(OpenCalls calls, SealGate seal) {
    return new LedgerClient(peer, router, calls, seal);
  }

  /**
   * Starts the actors below {@code guardian}, which watches them.
   *
   * @param started called, on another thread, when {@code client} may be used
   */
  public void start(
      ActorContext<?> guardian,
      LedgerClient client,
      WorkerId worker,
      Executions executions,
      Locks sessions,
      Runnable started) {
    TasksActor.Parts parts =
        new TasksActor.Parts(
            new WorkerActor.Parts(worker, settings.slots(), executions, latest -> load = latest),
            client,
            replicas,
            sessions,
            started);
    ActorRef<TaskMessage> actor =
        guardian.spawn(
            Behaviors.setup(context -> new TasksActor(context, peer, router, parts)),
            "tasks",
            TasksActor.LOOP);
    guardian.watch(actor);
    parent = Optional.of(actor);
    onReplicasChanged();
  }

  /** Processes a message from another peer. Called on the event loop. */
  public void receive(PeerId sender, Bytes message) {
    router.deliver(TaskFrame.fromBytes(sender, message));
  }

  // ---- the ledgers

  /** Returns the service that works beside a new replica of a ledger while the replica leads. */
  public LeaderService addReplica(GroupId group, TaskMachine machine) {
    DeskHost host = new DeskHost(machine, settings.ledger(), MeshClock::monotonicMillis);
    replicas.put(group, host);
    onReplicasChanged();
    return host;
  }

  /** Stops the auction of a group, if the group is a ledger. */
  public void removeReplica(GroupId group) {
    if (replicas.remove(group) != null) {
      onReplicasChanged();
    }
  }

  private void onReplicasChanged() {
    parent.ifPresent(actor -> actor.tell(TasksActor.ReplicasChanged.NOW));
  }

  /** Tells the actors who leads a ledger in a Raft term. They ignore an older term. */
  public void updateLeader(int ledger, PeerId leader, long term) {
    router.deliver(new TaskMessage.Received(leader, ledger, new TaskFrame.Leading(term, false)));
  }

  /** Returns the leader of a ledger in the latest term that this peer has heard of. */
  public Optional<PeerId> leaderOf(int ledger) {
    return router.leaderOf(ledger);
  }

  /**
   * Returns the ledgers that make no progress, as this peer sees them as a leader or as a caller.
   */
  public List<LedgerStall> stalls() {
    List<GroupId> groups = peer.directory().get().ledgers();
    List<LedgerStall> stalls = new ArrayList<>();
    for (int ledger = 0; ledger < groups.size(); ledger++) {
      DeskHost host = replicas.get(groups.get(ledger));
      if (host != null) {
        host.stall(peer.self(), ledger).ifPresent(stalls::add);
      }
      router.callsTo(ledger).stall(peer.self(), ledger).ifPresent(stalls::add);
    }
    return stalls;
  }

  /** Gives the auctions the current hash ring. Call this method when peers have joined or left. */
  public void updateRing() {
    router.tellAuctions(AuctionActor.RingChanged.NOW);
  }

  /** Drops old ended tasks and old performance records. Call this method periodically. */
  public void tidy() {
    router.tellWorker(TaskMessage.Tidy.NOW);
    router.tellAuctions(TaskMessage.Tidy.NOW);
  }

  // ---- the worker

  /**
   * Updates the worker's standing bid, see {@link dev.mesh.protocols.tasks.worker.Worker#offer}.
   */
  public void offer(
      Set<String> kinds, Set<String> capabilities, boolean open, double resources, int cpuPercent) {
    router.tellWorker(new WorkerActor.Offer(kinds, capabilities, open, resources, cpuPercent));
  }

  /** Names the shards of hash placement that this peer hosts in the worker's standing bid. */
  public void updateShards(Set<Integer> hosted) {
    router.tellWorker(new WorkerActor.Hosts(hosted));
  }

  /**
   * Takes no new tasks. Completes {@code done}, on the event loop, when the running ones have
   * ended.
   */
  public void finish(CompletableFuture<Void> done) {
    router.tellWorker(new WorkerActor.Finish(done));
  }

  /** Gives all open tasks back to the ledgers, because this peer stops. */
  public void giveBack() {
    router.tellWorker(WorkerActor.Command.GIVE_BACK);
  }

  /** Gives one task back to its ledger and interrupts its handler, but only if this peer stops. */
  public void giveBackIfStopping(AwardId run) {
    router.tellWorker(new WorkerActor.GiveBackIfStopping(run));
  }

  public WorkerLoad load() {
    return load;
  }
}
