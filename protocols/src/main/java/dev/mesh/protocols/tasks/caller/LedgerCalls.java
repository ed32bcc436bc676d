package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The calls from this peer's applications to one ledger. A call is sent to the ledger's leader.
 * Until the call is answered or its caller gives up, it is repeated every {@value
 * #REPEAT_AFTER_MILLIS} ms and after each change of leader. A pure state machine, not thread-safe.
 * Times are milliseconds of a monotonic clock. {@link CallQueues} bounds the calls that wait.
 *
 * <p>A copy of a repeated call may arrive after the answer. If the call {@link Call#needsSeal}, its
 * answer is therefore held back until the ledger has committed a {@link Call.Seal}.
 */
public final class LedgerCalls {
  /**
   * The maximum number of calls in flight, not counting calls that wait for tasks. Further calls
   * are queued.
   */
  private static final int MAX_UNDER_WAY = 2_048;

  /** No further call is sent while the calls in flight have this many bytes. */
  private static final long MAX_BYTES_UNDER_WAY = 8L << 20;

  private static final long REPEAT_AFTER_MILLIS = 3_000;

  /** The interval for repeating a call while it waits for an accepted task to end, in ms. */
  private static final long ASK_AGAIN_AFTER_MILLIS = 30_000;

  private static final int MAX_EMPTY_CLAIMS = 1_024;

  /** A call that has no final answer yet. */
  private static final class Open {
    /**
     * The message to send. When the ledger has accepted a task, the submission is replaced by a
     * call that waits for the task to end.
     */
    Call call;

    /** Whether the caller waits for the end of the task. */
    boolean untilEnd;

    /** When the caller stops waiting for the end. */
    long waitEnd = Long.MAX_VALUE;

    /** When the call was sent. */
    long at;

    /**
     * Whether the ledger has accepted the task, so that the call now only waits for the task to
     * end.
     */
    boolean taken;

    /** Whether the call counts as in flight. A call that waits for tasks does not count. */
    boolean inFlight;

    boolean isRepeated;

    /** The answer for the caller while the call is being sealed; null before. */
    Answer held;

    Open(Call call, long at) {
      this.call = call;
      this.untilEnd = call instanceof Call.Submit submit && submit.untilEnd();
      this.at = at;
      this.inFlight = !call.waits();
    }
  }

  private final Map<Long, Open> sent = new LinkedHashMap<>();

  /** The calls that are not sent yet, sorted by number, which is the order of submission. */
  private final NavigableMap<Long, Call> queued = new TreeMap<>();

  /**
   * The workers of the latest claims that were repeated and then answered without tasks, by the
   * number of the call. A copy of such a claim may still get tasks, which nobody would run.
   */
  private final NavigableMap<Long, WorkerId> emptyClaims = new TreeMap<>();

  private final RefusedCalls refused = new RefusedCalls();
  private final KeyOrder keys = new KeyOrder();
  private final List<Call> toRepeat = new ArrayList<>();
  private int underWay; // the number of calls in flight
  private long bytesUnderWay;
  private long queuedBytes;
  private int level = Build.BASE_LEVEL;

  /** Sets the feature level of the mesh, which decides the form of some calls. */
  void updateLevel(int committed) {
    level = committed;
  }

  /** Queues a call. */
  public void add(Call call) {
    if (call instanceof Call.Submit it) {
      keys.add(it);
    }
    enqueue(call);
    queuedBytes += bytesOf(call);
  }

  private void enqueue(Call call) {
    queued.put(call.number(), call);
  }

  /** Returns the number of calls that are not sent yet. */
  int queued() {
    return queued.size() + refused.size() + keys.parked();
  }

  /** Returns the size of the calls that are queued or in flight. */
  long bytes() {
    return queuedBytes + bytesUnderWay;
  }

  /** Returns the size of the payload, result or signal in a call. */
  public static int bytesOf(Call call) {
    return switch (call) {
      case Call.Submit submit -> submit.content().length();
      case Call.SubmitAfter it -> bytesOf(it.submit());
      case Call.SubmitAfterCall it -> bytesOf(it.submit());
      case WorkerCall.FinishBriefly it -> bytesOf(it.finish());
      case ContentCall.Signal signal -> signal.value().length();
      case ContentCall.SignalOrStart it -> it.content().length() + bytesOf(it.signal());
      case ContentCall.Post it ->
          it.start().map(TaskContent::length).orElse(0)
              + bytesOf(it.signal())
              + (int) it.headers().bytes();
      case ContentCall.PutPiece it -> it.piece().data().length();
      case Call.Deliver deliver ->
          deliver.letters().letters().stream().mapToInt(Letter::bytes).sum();
      case WorkerCall.Finish finish -> finish.result().bytes();
      default -> 0;
    };
  }

  /**
   * Returns whether an open task may need this call in order to end. This is true of every call
   * except the submission of a task without a parent. The id of a child task begins with its
   * parent's id and a colon.
   */
  static boolean isUrgent(Call call) {
    return !(call instanceof Call.Submit submit) || submit.id().contains(":");
  }

  /** Returns the calls to send to the leader now. */
  public List<Call> take(long now) {
    List<Call> next = new ArrayList<>(toRepeat);
    next.removeIf(call -> !sent.containsKey(call.number()));
    toRepeat.clear();
    refused.takeProbes(now, this::enqueue);
    while (underWay < MAX_UNDER_WAY && bytesUnderWay < MAX_BYTES_UNDER_WAY && !queued.isEmpty()) {
      next.add(send(queued.pollFirstEntry().getValue(), now));
    }
    next.replaceAll(call -> keys.forLedger(call, level));
    return next;
  }

  private Call send(Call call, long now) {
    Open open = new Open(call, now);
    sent.put(call.number(), open);
    underWay += open.inFlight ? 1 : 0;
    queuedBytes -= bytesOf(call);
    bytesUnderWay += bytesOf(call);
    return call;
  }

  /**
   * Returns what the caller gets if this answer is final: the answer itself, or the one that was
   * held back for a seal. Call this before {@link #answered}.
   */
  public Answer forCaller(Answer answer) {
    Open open = answer instanceof Answer.Sealed ? sent.get(answer.call()) : null;
    return open == null ? answer : open.held;
  }

  /**
   * Processes an answer.
   *
   * @return whether this is the final answer
   */
  public boolean answered(Answer answer, long now) {
    Open open = sent.get(answer.call());
    if (answer instanceof Answer.Claimed claimed && settleCopy(claimed, open)) {
      return false;
    } else if (open == null) {
      return false; // already answered, or the caller has given up
    } else if (open.taken && answer instanceof Answer.Taken) {
      return false; // the answer to a copy of the submission
    } else if (open.held != null && !(answer instanceof Answer.Sealed)) {
      open.held = open.held instanceof Answer.Refused ? answer : open.held; // a copy may succeed
      return false;
    } else if (answer instanceof Answer.Refused it && it.reason().isForNow()) {
      forget(answer.call());
      refused.add(open.call, it.reason(), now);
      queuedBytes += bytesOf(open.call);
      return false;
    }
    refused.passed(answer.call()).forEach(this::enqueue);
    if (answer instanceof Answer.Refused it
        && it.reason() == Reason.OVERTAKEN
        && (open.taken || goesOn(open))) {
      return false;
    }
    if (answer instanceof Answer.Refused it
        && it.reason() == Reason.NO_PREDECESSOR
        && (open.taken || isAfterOpenSubmission(open.call))) {
      return false; // the task overtook its predecessor, but is accepted by now or will be resent
    }
    boolean mayReturn =
        answer instanceof Answer.Refused it
            && (it.reason() == Reason.OVERTAKEN || it.reason() == Reason.KEY_FULL);
    keys.remove(answer.call(), !mayReturn).forEach(this::enqueue);
    if (open.untilEnd && !isEnd(answer)) {
      taken(open);
      return false;
    } else if (open.isRepeated && open.call.needsSeal()) {
      seal(open, answer, now);
      return false;
    }
    forget(answer.call());
    return true;
  }

  /** Returns whether a task that has overtaken another of its key will be sent again. */
  private boolean goesOn(Open open) {
    KeyOrder.Fate fate = keys.overtook(open.call.number());
    if (fate != KeyOrder.Fate.FAILED) {
      forget(open.call.number());
      queuedBytes += bytesOf(open.call);
    }
    if (fate == KeyOrder.Fate.SEND_AGAIN) {
      enqueue(open.call);
    }
    return fate != KeyOrder.Fate.FAILED;
  }

  /** Replaces an answered call by its seal. */
  private void seal(Open open, Answer answer, long now) {
    bytesUnderWay -= bytesOf(open.call);
    open.call = new Call.Seal(answer.call());
    open.held = answer;
    repeat(open, now);
  }

  /**
   * Gives back the tasks that a copy of a claim has got after the caller was told of none. The
   * withdrawal takes the number of the claim. Returns whether the answer is for no caller.
   *
   * @param open the open call with the answer's number, or null
   */
  private boolean settleCopy(Answer.Claimed answer, Open open) {
    long number = answer.call();
    if (emptyClaims.containsKey(number) && !answer.tasks().isEmpty()) {
      forget(number);
      List<String> ids = answer.tasks().stream().map(AwardedTask::id).toList();
      add(new WorkerCall.Withdraw(number, emptyClaims.get(number), ids));
      return true;
    } else if (open != null
        && open.call instanceof WorkerCall.Withdraw it
        && it.worker().incarnation() == number) {
      forget(number);
      return true;
    } else if (open != null
        && (open.call instanceof WorkerCall.Bid bid ? bid.claim() : open.call)
            instanceof WorkerCall.Claim it
        && it.repeated()
        && answer.tasks().isEmpty()) {
      emptyClaims.put(number, it.worker());
      if (emptyClaims.size() > MAX_EMPTY_CLAIMS) {
        emptyClaims.pollFirstEntry();
      }
    }
    return false;
  }

  /**
   * Returns whether the ledger has yet to accept a predecessor of the task. Only predecessors that
   * this peer submitted earlier count.
   */
  private boolean isAfterOpenSubmission(Call call) {
    Set<String> ids = new HashSet<>(((Call.Submit) call).content().readSpec().after().tasks());
    return Stream.concat(
            sent.values().stream().map(open -> open.call),
            Stream.concat(queued.headMap(call.number()).values().stream(), refused.all()))
        .filter(other -> other.number() < call.number())
        .anyMatch(other -> other instanceof Call.Submit it && ids.contains(it.id()));
  }

  private static boolean isEnd(Answer answer) {
    return answer instanceof Answer.Refused
        || (answer instanceof Answer.Found found && !found.task().record().isOpen());
  }

  /**
   * Replaces an accepted submission by a call that waits for the task to end, so that the content
   * is freed and not sent again.
   */
  private void taken(Open open) {
    if (!open.taken) {
      open.taken = true;
      landed(open);
      String id = ((Call.Submit) open.call).id();
      open.call = new Call.Get(open.call.number(), id, Call.Get.UNTIL_END, false);
    }
  }

  /**
   * Limits the wait of an accepted submission for the end of its task. From {@code time} on, the
   * final answer is the task in any state.
   */
  void waitUntil(long number, long time) {
    Open open = sent.get(number);
    if (open != null && open.taken) {
      open.waitEnd = time;
    }
  }

  private void landed(Open open) {
    if (open.inFlight) {
      open.inFlight = false;
      underWay--;
      bytesUnderWay -= bytesOf(open.call);
    }
  }

  private void forget(long number) {
    Open open = sent.remove(number);
    if (open != null) {
      landed(open);
    }
  }

  /** Drops a call whose caller has given up. */
  public void giveUp(long number) {
    forget(number);
    Optional<Call> waiting =
        refused
            .remove(number)
            .or(() -> Optional.ofNullable(queued.remove(number)))
            .or(() -> keys.findParked(number));
    keys.remove(number, false).forEach(this::enqueue);
    queuedBytes -= waiting.map(LedgerCalls::bytesOf).orElse(0);
  }

  /** Repeats all open calls to the new leader. */
  public void leaderChanged(long now) {
    toRepeat.clear();
    sent.values().forEach(open -> repeat(open, now));
  }

  /** Repeats the calls that the leader has not answered in time. */
  public void tick(long now) {
    for (Open open : sent.values()) {
      boolean awaitsEnd = open.taken && open.untilEnd;
      if (awaitsEnd && now >= open.waitEnd) {
        open.untilEnd = false;
        open.call = new Call.Get(open.call.number(), ((Call.Get) open.call).id(), 0, false);
        repeat(open, now);
      } else if (now - open.at >= (awaitsEnd ? ASK_AGAIN_AFTER_MILLIS : REPEAT_AFTER_MILLIS)) {
        repeat(open, now);
      }
    }
  }

  private void repeat(Open open, long now) {
    open.call = open.call.afterWaiting(now - open.at);
    open.at = now;
    open.isRepeated = true;
    toRepeat.add(open.call);
  }

  /** Returns whether no call is open, so that {@link #tick} has nothing to do. */
  public boolean isIdle() {
    return sent.isEmpty() && queued.isEmpty() && refused.size() == 0;
  }
}
