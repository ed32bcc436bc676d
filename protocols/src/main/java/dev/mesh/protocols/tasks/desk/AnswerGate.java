package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds back an answer of a {@link Desk} until it is certain that the peer still led when the call
 * arrived. A leader that was frozen or cut off may have been replaced without knowing it, and would
 * deny what its successor has acknowledged. A pure state machine, not thread-safe.
 *
 * <p>The proof is the commit of a later entry, so the answer to a change does not wait. Other
 * answers need a round of heartbeats (Raft thesis §6.4). If no proof comes, the caller repeats its
 * call, as it does after a lost answer.
 */
public final class AnswerGate {
  /** So many calls get a round even if none has an answer, because their callers may be gone. */
  static final int MAX_UNCONFIRMED = 16_384;

  private record CallId(PeerId caller, long number) {}

  private record Arrival(PeerId caller, long mark, List<Answer> held) {}

  /** The calls without a proof, oldest first. */
  private final Map<CallId, Arrival> unconfirmed = new LinkedHashMap<>();

  private Map<PeerId, List<Answer>> released = new LinkedHashMap<>();
  private long arrivals;
  private boolean needsRound;

  /** Notes a call. A claim needs no proof: awards are committed, and an empty claim is repeated. */
  public void received(PeerId caller, Call call) {
    if (!(call instanceof WorkerCall.Claim || call instanceof WorkerCall.Bid)) {
      unconfirmed.putIfAbsent(
          new CallId(caller, call.number()), new Arrival(caller, ++arrivals, new ArrayList<>()));
      needsRound |= unconfirmed.size() >= MAX_UNCONFIRMED;
    }
  }

  /** Takes answers of the desk. */
  public void answered(PeerId caller, List<Answer> answers) {
    for (Answer answer : answers) {
      Arrival call = unconfirmed.get(new CallId(caller, answer.call()));
      if (call == null) {
        release(caller, answer);
      } else {
        call.held().add(answer);
        needsRound = true;
      }
    }
  }

  /** Returns a mark for all calls so far. Take it before a proposal or a round begins. */
  public long mark() {
    return arrivals;
  }

  /** Notes that a majority has accepted the entry, or answered the round, that has this mark. */
  public void confirmed(long mark) {
    for (Iterator<Arrival> calls = unconfirmed.values().iterator(); calls.hasNext(); ) {
      Arrival call = calls.next();
      if (call.mark() > mark) {
        return;
      }
      calls.remove();
      call.held().forEach(answer -> release(call.caller(), answer));
    }
  }

  private void release(PeerId caller, Answer answer) {
    released.computeIfAbsent(caller, any -> new ArrayList<>()).add(answer);
  }

  /** Returns whether the host must begin a round of heartbeats now. */
  public boolean takeRound() {
    boolean taken = needsRound;
    needsRound = false;
    return taken;
  }

  /** Returns the answers to send, by calling peer. */
  public Map<PeerId, List<Answer>> takeAnswers() {
    Map<PeerId, List<Answer>> taken = released;
    released = new LinkedHashMap<>();
    return taken;
  }
}
