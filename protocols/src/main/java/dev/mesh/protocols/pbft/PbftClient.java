package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A client of a pBFT group (§4.1). It signs each request and sends it to the primary. If no answer
 * arrives, the client sends the request to all replicas. It accepts an answer once f + 1 replies
 * match. Not thread-safe.
 *
 * @param <C> the host's handle for a call
 */
public final class PbftClient<C> {
  static final int FIRST_RETRY_TICKS = 2;
  private static final int RETRY_TICKS = 8;

  /** A call with the answer that at least one correct replica has given. */
  public record Answered<C>(C call, Bytes answer) {}

  private static final class Pending<C> {
    final C call;
    final Request request;
    final Map<PeerId, Reply> replies = new HashMap<>();
    int ageTicks;

    Pending(C call, Request request) {
      this.call = call;
      this.request = request;
    }
  }

  private ReplicaSet group;
  private Signatures keys;
  private final Map<Lane, Pending<C>> pending = new LinkedHashMap<>();
  private final BitSet busyLanes = new BitSet();
  private final Map<PeerId, Long> views = new HashMap<>();
  private long nextNumber;
  private long view;

  /**
   * @param firstNumber the number of the first request; must be greater than the numbers of all
   *     earlier requests that were signed with the same key
   */
  public PbftClient(ReplicaSet group, Signatures keys, long firstNumber) {
    this.group = group;
    this.keys = keys;
    this.nextNumber = firstNumber;
  }

  public boolean hasFreeLane() {
    return pending.size() < Limits.LANES;
  }

  public boolean isIdle() {
    return pending.isEmpty();
  }

  /** Begins a call. There must be a free {@link Lane}; each lane carries one request at a time. */
  public PbftEffect.Send propose(Bytes command, C call) {
    int lane = busyLanes.nextClearBit(0);
    busyLanes.set(lane);
    Request request = Request.sign(group.groupId(), keys, lane, nextNumber++, command);
    pending.put(request.lane(), new Pending<>(call, request));
    return new PbftEffect.Send(List.of(group.primary(view)), request);
  }

  /**
   * Turns to the replicas of a later epoch, and forgets the replies so far. Open requests are
   * signed again with the same lane and number, so that a request that has run does not run again.
   */
  public List<PbftEffect.Send> redirect(ReplicaSet nextGroup, Signatures nextKeys) {
    group = nextGroup;
    keys = nextKeys;
    views.clear();
    view = 0;
    pending.replaceAll((lane, open) -> new Pending<>(open.call, signAgain(open.request)));
    return pending.values().stream()
        .map(open -> new PbftEffect.Send(group.replicas(), open.request))
        .toList();
  }

  private Request signAgain(Request old) {
    return Request.sign(group.groupId(), keys, old.lane().index(), old.number(), old.command());
  }

  public Optional<Answered<C>> onReply(PeerId replica, Reply reply) {
    updateView(replica, reply.view());
    Pending<C> open = pending.get(reply.lane());
    if (open == null || open.request.number() != reply.number()) {
      return Optional.empty();
    }
    open.replies.put(replica, reply);
    List<Reply> matching =
        open.replies.values().stream().filter(it -> it.answer().equals(reply.answer())).toList();
    if (matching.size() < group.weakQuorum()) {
      return Optional.empty();
    }

    free(reply.lane());
    return Optional.of(new Answered<>(open.call, reply.answer()));
  }

  /**
   * Drops the calls for which nobody waits any more, and returns the requests that must be sent
   * again.
   */
  public List<PbftEffect.Send> onTick(Predicate<C> isAbandoned) {
    List<PbftEffect.Send> again = new ArrayList<>();
    for (Pending<C> open : List.copyOf(pending.values())) {
      open.ageTicks++;
      if (isAbandoned.test(open.call)) {
        free(open.request.lane());
      } else if (open.ageTicks % RETRY_TICKS == FIRST_RETRY_TICKS) {
        again.add(new PbftEffect.Send(group.replicas(), open.request));
      }
    }
    return again;
  }

  /** Follows the highest view that f + 1 replicas have reached. */
  private void updateView(PeerId replica, long claimed) {
    if (claimed > views.getOrDefault(replica, 0L)) {
      views.put(replica, claimed);
      view =
          views.values().stream()
              .sorted(Comparator.reverseOrder())
              .skip(group.weakQuorum() - 1)
              .findFirst()
              .orElse(0L);
    }
  }

  private void free(Lane lane) {
    pending.remove(lane);
    busyLanes.clear(lane.index());
  }
}
