package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.messages.Call;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the order of one peer's submissions for a key, although calls are lost and repeated. A
 * submission names the previous one that has no answer yet, and the ledger refuses it until it has
 * that one. If the previous one finds no room or is given up, those that it holds back fail, too.
 */
final class KeyOrder {

  /** A submission without an answer. */
  private static final class Link {
    final Call.Submit call;
    final String key;

    /** The id that the ledger must have first; null if there is none. */
    String previousId;

    Link previous; // null once that one has its answer
    Link next; // null for the latest

    /** Whether the ledger has refused the call, so that it waits here for the previous one. */
    boolean isParked;

    Link(Call.Submit call, String key) {
      this.call = call;
      this.key = key;
    }
  }

  private final Map<Long, Link> links = new HashMap<>();
  private final Map<String, Link> latest = new HashMap<>();
  private int parked;

  void add(Call.Submit call) {
    call.content()
        .readQueueing()
        .serial()
        .ifPresent(serial -> {
          Link link = new Link(call, serial.key());
          links.put(call.number(), link);
          link.previous = latest.put(link.key, link);
          if (link.previous != null) {
            link.previous.next = link;
            link.previousId = link.previous.call.id();
          }
        });
  }

  /** Returns a call in the form in which it is sent. */
  Call forLedger(Call call, int level) {
    Link link = links.isEmpty() || !(call instanceof Call.Submit) ? null : links.get(call.number());
    if (link == null || link.previousId == null) {
      return call;
    }
    Call.SubmitAfter afterTask = new Call.SubmitAfter(link.call, link.previousId);
    // A call that was given up is not repeated to the next leader, which knows only its task.
    return Behaviour.KEY_ORDER_BY_CALL.isAt(level) && link.previous != null
        ? new Call.SubmitAfterCall(afterTask, link.previous.call.number())
        : afterTask;
  }

  /** What becomes of a call that has overtaken the previous one. */
  enum Fate {
    PARKED,
    SEND_AGAIN,
    FAILED
  }

  Fate overtook(long number) {
    Link link = links.get(number);
    if (link == null || link.previousId == null) {
      return Fate.SEND_AGAIN;
    } else if (link.previous == null) {
      return Fate.FAILED;
    }
    link.isParked = true;
    parked++;
    return Fate.PARKED;
  }

  /**
   * Notes the answer to a submission, or that it is given up. Returns the calls to send again.
   *
   * @param isSettled false if the caller may well submit the same task again, which must come first
   */
  List<Call> remove(long number, boolean isSettled) {
    Link link = links.isEmpty() ? null : links.remove(number);
    if (link == null) {
      return List.of();
    }
    parked -= link.isParked ? 1 : 0;
    Link before = link.previous;
    Link after = link.next;
    if (before != null) {
      before.next = isSettled ? after : null;
    }
    if (after == null) {
      latest.compute(link.key, (key, last) -> link.equals(last) ? before : last);
      return List.of();
    }
    after.previous = isSettled ? before : null;
    if (isSettled) {
      after.previousId = link.previousId != null && before != null ? link.previousId : null;
    }
    List<Call> again = new ArrayList<>();
    for (Link it = after; it != null && it.isParked; it = it.next) {
      it.isParked = false;
      parked--;
      again.add(it.call);
    }
    return again;
  }

  /** Returns a call if it waits here. */
  Optional<Call> findParked(long number) {
    return Optional.ofNullable(links.get(number)).filter(it -> it.isParked).map(it -> it.call);
  }

  int parked() {
    return parked;
  }
}
