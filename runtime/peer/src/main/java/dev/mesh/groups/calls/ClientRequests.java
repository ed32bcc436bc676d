package dev.mesh.groups.calls;

import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.Input;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The commands, reads and queries that clients have sent to one replica, until they are answered.
 * Used by the replica's actor alone. A command passes through these steps:
 *
 * <ol>
 *   <li>{@link #gather}: the command waits for other commands, to share a log entry with them.
 *   <li>{@link #takeBatches}: the core gets one proposal for each batch.
 *   <li>{@link #onProposed}: the batch has an index in the log.
 *   <li>{@link #onApplied}: the entry is committed and applied, so its callers get their answers.
 *   <li>{@link #sendAnswers}: the answers leave, in one message to each router.
 * </ol>
 *
 * <p>The core bounds the uncommitted commands and the pending reads. This class bounds the queries
 * that wait until an entry is applied.
 */
public final class ClientRequests {
  private static final int MAX_WAITING_QUERIES = 4096;
  private static final int SMALL_BATCH_BYTES = 8 * 1024;

  /** The receiver of one command's answer. */
  sealed interface Caller permits LocalCall, Remote, Service {}

  /** A caller behind a router, which has given the command an id. */
  record Remote(ActorRef<GroupCall.Reply> replyTo, long id) implements Caller {}

  /** The {@link LeaderService} of this replica, as a caller. */
  record Service(LeaderService.Proposal proposal) implements Caller {}

  /** The callers of an uncommitted entry, in the order of its commands. */
  private record Batch(long term, List<Caller> callers) {}

  /**
   * A query that waits until the machine has applied the required index; its caller gives up at the
   * deadline.
   */
  private record WaitingQuery(GroupCall.Query query, long deadlineNanos) {
    boolean isExpired() {
      return System.nanoTime() - deadlineNanos >= 0;
    }
  }

  private final StateMachine machine;
  private final GroupSettings settings;
  private final LocalReplica local;
  private final IntSupplier level;

  /** The full batches. The next three fields are the batch that is being gathered. */
  private final List<Input.Propose> batches = new ArrayList<>();

  private List<Bytes> commands = new ArrayList<>();
  private List<Caller> callers = new ArrayList<>();
  private int gatheredBytes;

  /** The callers of batches that the core has not accepted yet, by the proposal's id. */
  private final Map<Long, List<Caller>> proposing = new HashMap<>();

  /** The batches in the log, by index. */
  private final Map<Long, Batch> uncommitted = new LinkedHashMap<>();

  private final Map<Long, GroupCall.Read> reads = new HashMap<>();

  /** The reads of the leader service. The core answers or refuses each of them. */
  private final Map<Long, Runnable> serviceReads = new HashMap<>();

  private final PriorityQueue<WaitingQuery> queries =
      new PriorityQueue<>(Comparator.comparingLong(waiting -> waiting.query().atLeast()));
  private final Map<ActorRef<GroupCall.Reply>, List<GroupCall.Answer>> answers = new HashMap<>();
  private long lastId;

  /**
   * @param level returns the feature level that this peer knows, which goes into each entry
   */
  public ClientRequests(
      StateMachine machine, GroupSettings settings, LocalReplica local, IntSupplier level) {
    this.machine = machine;
    this.settings = settings;
    this.local = local;
    this.level = level;
  }

  // Commands.

  public void gather(GroupCall.Propose propose) {
    for (GroupCall.Command command : propose.commands()) {
      gather(command.bytes(), new Remote(propose.replyTo(), command.id()));
    }
  }

  /** Adds a command from a caller in this JVM, unless the call has already failed. */
  public void gather(LocalCall command) {
    if (command.beginAttempt()) {
      gather(command.bytes, command);
    } else {
      local.release(command);
    }
  }

  /** Adds a command of the leader service. */
  public void gather(Bytes command, LeaderService.Proposal proposal) {
    if (command.length() > GroupSettings.MAX_COMMAND_BYTES) {
      proposal.tooLarge(command.length(), GroupSettings.MAX_COMMAND_BYTES);
    } else {
      gather(command, new Service(proposal));
    }
  }

  private void gather(Bytes command, Caller caller) {
    int size = CommandBatch.sizeOf(command.length());
    if (gatheredBytes + size > settings.maxBatchBytes()) {
      endBatch();
    }
    commands.add(command);
    callers.add(caller);
    gatheredBytes += size;
  }

  /** Returns whether a small batch is being gathered behind an entry that is not applied yet. */
  public boolean gathersBehindEntry() {
    return !commands.isEmpty()
        && gatheredBytes < SMALL_BATCH_BYTES
        && batches.isEmpty()
        && !uncommitted.isEmpty();
  }

  /** Returns everything that was gathered, as one proposal for each batch. */
  public List<Input.Propose> takeBatches() {
    endBatch();
    List<Input.Propose> taken = List.copyOf(batches);
    batches.clear();
    return taken;
  }

  /**
   * Keeps everything that was gathered out of the log. The routers get their calls back. In a
   * sealed mesh, they fail the calls once their own peers know of the seal.
   */
  public void refuseGathered(String why) {
    for (Input.Propose batch : takeBatches()) {
      List<Caller> refused = proposing.remove(batch.id());
      proposals(refused).forEach(it -> it.refused(why));
      reroute(refused);
    }
  }

  /** Returns a proposal at the base level that overtakes everything that was gathered. */
  public Input.Propose ahead(List<Bytes> first, LeaderService.Proposal proposal) {
    proposing.put(++lastId, Collections.nCopies(first.size(), new Service(proposal)));
    return new Input.Propose(lastId, CommandBatch.join(first));
  }

  private void endBatch() {
    if (!commands.isEmpty()) {
      proposing.put(++lastId, callers);
      batches.add(new Input.Propose(lastId, CommandBatch.join(level.getAsInt(), commands)));
      commands = new ArrayList<>(commands.size());
      callers = new ArrayList<>(callers.size());
      gatheredBytes = 0;
    }
  }

  public void onProposed(Effect.Proposed proposed) {
    List<Caller> callers = proposing.remove(proposed.id());
    uncommitted.put(proposed.index(), new Batch(proposed.term(), callers));
    proposals(callers).forEach(LeaderService.Proposal::accepted);
  }

  /**
   * Answers the callers of an applied entry. If another leader's entry has taken the place of a
   * batch, the outcome for the batch's callers is unknown.
   *
   * @param results the state machine's answers, in the order of the commands
   */
  public void onApplied(long index, long term, List<Bytes> results) {
    Batch batch = uncommitted.remove(index);
    if (batch == null) {
      return;
    }
    if (batch.term() != term) {
      abandon(batch.callers());
      return;
    }
    for (int i = 0; i < results.size(); i++) {
      answer(batch.callers().get(i), index, results.get(i));
    }
  }

  private void answer(Caller caller, long index, Bytes result) {
    if (caller instanceof Remote it) {
      addAnswer(it.replyTo(), new GroupCall.Answer(it.id(), index, result));
    } else if (caller instanceof Service it) {
      it.proposal().applied(result);
    } else {
      local.answer((LocalCall) caller, index, result);
    }
  }

  private static List<LeaderService.Proposal> proposals(List<Caller> callers) {
    List<LeaderService.Proposal> proposals = new ArrayList<>(1);
    for (Caller caller : callers) {
      if (caller instanceof Service it) {
        proposals.add(it.proposal());
      }
    }
    return proposals;
  }

  // Refused and abandoned calls.

  /**
   * Answers the callers of a proposal or a read that the core has refused. If this replica leads,
   * their calls fail; otherwise their calls go to another replica.
   */
  public void onRefused(Effect.Refused refused, boolean isLeader) {
    if (serviceReads.remove(refused.id()) != null) {
      return;
    }
    GroupCall.Read read = reads.remove(refused.id());
    if (read != null) {
      read.replyTo().tell(refusal(read.ids(), refused, isLeader));
      return;
    }
    List<Caller> refusedCallers = proposing.remove(refused.id());
    proposals(refusedCallers).forEach(it -> it.refused(refused.why()));
    for (LocalCall call : replyToRemote(refusedCallers, ids -> refusal(ids, refused, isLeader))) {
      if (isLeader) {
        local.refuse(call, refused.why());
      } else {
        local.reroute(call);
      }
    }
  }

  private static GroupCall.Reply refusal(List<Long> ids, Effect.Refused refused, boolean isLeader) {
    return isLeader
        ? new GroupCall.Overloaded(ids, refused.why())
        : new GroupCall.NotLeader(ids, refused.leader());
  }

  /** Abandons the uncommitted commands, which the next leader may or may not commit. */
  public void onLeadershipLost(Optional<PeerId> leader) {
    uncommitted.values().forEach(batch -> abandon(batch.callers()));
    uncommitted.clear();
    reads.values().forEach(it -> it.replyTo().tell(new GroupCall.NotLeader(it.ids(), leader)));
    reads.clear();
  }

  /** Sends the answers that are known, and abandons all other calls, because the replica stops. */
  public void close() {
    endBatch();
    proposing.values().forEach(this::reroute); // the core has none of these commands in its log
    proposing.clear();
    onLeadershipLost(Optional.empty());
    sendAnswers();
  }

  private void reroute(List<Caller> callers) {
    replyToRemote(callers, ids -> new GroupCall.NotLeader(ids, Optional.empty()))
        .forEach(local::reroute);
  }

  private void abandon(List<Caller> callers) {
    replyToRemote(callers, GroupCall.Unknown::new).forEach(local::abandon);
  }

  /**
   * Sends each router one reply for all of its commands. Returns the calls from this JVM, which are
   * still unanswered.
   */
  private static List<LocalCall> replyToRemote(
      List<Caller> callers, Function<List<Long>, GroupCall.Reply> reply) {
    Map<ActorRef<GroupCall.Reply>, List<Long>> remote = new HashMap<>();
    List<LocalCall> localCalls = new ArrayList<>();
    for (Caller caller : callers) {
      if (caller instanceof Remote it) {
        remote.computeIfAbsent(it.replyTo(), to -> new ArrayList<>()).add(it.id());
      } else if (caller instanceof LocalCall it) {
        localCalls.add(it);
      }
    }
    remote.forEach((replyTo, ids) -> replyTo.tell(reply.apply(ids)));
    return localCalls;
  }

  // Reads and queries.

  /** Keeps a read until the core has answered it. Returns the id to give to the core. */
  public long read(GroupCall.Read read) {
    reads.put(++lastId, read);
    return lastId;
  }

  /** Keeps a read of the leader service, like that of a client. */
  public long read(Runnable onReady) {
    serviceReads.put(++lastId, onReady);
    return lastId;
  }

  public void onReadReady(Effect.ReadReady ready) {
    Runnable onReady = serviceReads.remove(ready.id());
    if (onReady != null) {
      onReady.run();
      return;
    }
    GroupCall.Read read = reads.remove(ready.id());
    for (long id : read.ids()) {
      addAnswer(read.replyTo(), new GroupCall.Answer(id, ready.index(), Bytes.EMPTY));
    }
  }

  /** Answers a query, now or once the machine has applied the entry that the query waits for. */
  public void query(GroupCall.Query query, long appliedIndex) {
    if (query.atLeast() <= appliedIndex) {
      runQuery(query, appliedIndex);
    } else if (hasRoomForQuery()) {
      long deadlineNanos = System.nanoTime() + settings.calls().timeout().toNanos();
      queries.add(new WaitingQuery(query, deadlineNanos));
    } else {
      String why = MAX_WAITING_QUERIES + " queries wait at this replica; try again later";
      query.replyTo().tell(new GroupCall.Overloaded(List.of(query.id()), why));
    }
  }

  private boolean hasRoomForQuery() {
    return queries.size() < MAX_WAITING_QUERIES || queries.removeIf(WaitingQuery::isExpired);
  }

  /** Answers the queries that waited for an entry up to {@code index}. */
  public void answerQueriesUpTo(long index) {
    while (!queries.isEmpty() && queries.peek().query().atLeast() <= index) {
      WaitingQuery next = queries.poll();
      if (!next.isExpired()) {
        runQuery(next.query(), index);
      }
    }
  }

  /** Asks the state machine. A query that fails gets no answer: its router tries again. */
  private void runQuery(GroupCall.Query query, long appliedIndex) {
    machine
        .query(query.query())
        .thenAccept(result -> {
          GroupCall.Answer answer = new GroupCall.Answer(query.id(), appliedIndex, result);
          query.replyTo().tell(new GroupCall.Answers(List.of(answer)));
        });
  }

  // Answers.

  private void addAnswer(ActorRef<GroupCall.Reply> to, GroupCall.Answer answer) {
    answers.computeIfAbsent(to, caller -> new ArrayList<>()).add(answer);
  }

  /** Sends each router all of its answers, in as few messages as their size allows. */
  public void sendAnswers() {
    answers.forEach(ClientRequests::sendAnswers);
    answers.clear();
  }

  private static void sendAnswers(ActorRef<GroupCall.Reply> to, List<GroupCall.Answer> all) {
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < all.size(); i++) {
      int size = all.get(i).bytes().length();
      if (i > from && bytes + size > CallSettings.MAX_MESSAGE_BYTES) {
        to.tell(new GroupCall.Answers(List.copyOf(all.subList(from, i))));
        from = i;
        bytes = 0;
      }
      bytes += size;
    }
    to.tell(new GroupCall.Answers(List.copyOf(all.subList(from, all.size()))));
  }
}
