package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The requests that wait for execution, at most one for each {@link Lane}. Each client has its own
 * timer and its own turn in a batch, so that no client's requests can hide or delay those of
 * another.
 *
 * <p>A timer measures one request at a time: the client's oldest and its newest, in turn. The
 * oldest is measured so that no request waits for ever. The newest is measured because a client
 * gives up old requests, and a faulty primary could otherwise order only those. So the primary must
 * order any request, or a later one of the same client, within three time-outs.
 *
 * <p>The timer does not limit the age of all requests, because a client could then depose a correct
 * primary by sending more than the group can order.
 */
final class RequestPool {
  private static final class Backlog {
    final Map<Lane, Request> requests = new LinkedHashMap<>();

    /** The request that the timer measures. A later request may have taken its lane since. */
    private Optional<Request> timed = Optional.empty();

    private boolean isTurnOfNewest;
    int waitedTicks;

    /** Returns the request that the timer measures, and chooses the next one if there is none. */
    Request timed() {
      if (timed.isEmpty()) {
        // The number counts, not the arrival, because a faulty replica can pass on old requests.
        Comparator<Request> byNumber = Comparator.comparingLong(Request::number);
        timed = requests.values().stream().min(isTurnOfNewest ? byNumber.reversed() : byNumber);
        isTurnOfNewest = !isTurnOfNewest;
      }
      return timed.orElseThrow();
    }

    void onExecuted(Lane lane, long number) {
      if (timed.filter(it -> it.lane().equals(lane) && it.number() <= number).isPresent()) {
        timed = Optional.empty();
        waitedTicks = 0;
      }
    }

    int tick() {
      timed();
      return ++waitedTicks;
    }
  }

  /**
   * A client, and the participant from which its request came. The sender is the client itself or a
   * backup. A backup forwards only the requests that its timers measure.
   */
  private record Source(PeerId client, PeerId sender) {}

  private final Map<PeerId, Backlog> backlogs = new TreeMap<>();

  /** The lanes whose requests have not been proposed in this view. */
  private final Set<Lane> unproposed = new HashSet<>();

  /**
   * The waiting lanes of each source, in round-robin order: the next request is taken from the
   * first source. Lanes that have left {@link #unproposed} are skipped.
   */
  private final Map<Source, Set<Lane>> turns = new LinkedHashMap<>();

  /** Adds a request. A later request of a lane takes the place of the earlier one. */
  void add(PeerId sender, Request request) {
    Lane lane = request.lane();
    Map<Lane, Request> requests =
        backlogs.computeIfAbsent(lane.client(), any -> new Backlog()).requests;
    if (!requests.containsKey(lane) || request.number() > requests.get(lane).number()) {
      requests.put(lane, request);
      enqueue(sender, lane);
    } else if (unproposed.contains(lane)) {
      enqueue(sender, lane);
    }
  }

  private void enqueue(PeerId sender, Lane lane) {
    unproposed.add(lane);
    turns
        .computeIfAbsent(new Source(lane.client(), sender), any -> new LinkedHashSet<>())
        .add(lane);
  }

  /**
   * Notes that a request of a lane was executed. The client's timer starts again only if this is
   * the measured request, or a later one in the same lane.
   */
  void onExecuted(Lane lane, long number) {
    Backlog backlog = backlogs.get(lane.client());
    if (backlog == null || !backlog.requests.containsKey(lane)) {
      return;
    }
    backlog.onExecuted(lane, number);
    if (backlog.requests.get(lane).number() > number) {
      return;
    }
    backlog.requests.remove(lane);
    unproposed.remove(lane);
    if (backlog.requests.isEmpty()) {
      backlogs.remove(lane.client());
    }
  }

  /** Takes requests from all sources in turn, until the batch is full. */
  RequestBatch takeBatch() {
    List<Request> batch = new ArrayList<>();
    int bytes = 0;
    while (!turns.isEmpty() && batch.size() < Limits.MAX_BATCH_REQUESTS) {
      Source source = turns.keySet().iterator().next();
      Lane lane = turns.get(source).iterator().next();
      if (unproposed.contains(lane)) {
        Request request = backlogs.get(lane.client()).requests.get(lane);
        bytes += request.sizeBytes();
        if (bytes > Limits.MAX_BATCH_BYTES) {
          break;
        }
        batch.add(request);
        unproposed.remove(lane);
      }
      Set<Lane> rest = turns.remove(source);
      rest.remove(lane);
      if (!rest.isEmpty()) {
        turns.put(source, rest);
      }
    }
    return RequestBatch.of(batch);
  }

  void clear() {
    backlogs.clear();
    unproposed.clear();
    turns.clear();
  }

  int unproposedCount() {
    return unproposed.size();
  }

  void onNewView() {
    backlogs.values().forEach(backlog -> backlog.waitedTicks = 0);
    turns.clear();
    all().forEach(request -> enqueue(request.lane().client(), request.lane()));
  }

  /** Advances the timers, and returns the longest waiting time of any client, in ticks. */
  int tick() {
    return backlogs.values().stream().mapToInt(Backlog::tick).max().orElse(0);
  }

  /** Returns, for each client, the latest request in the lane that the timer measures. */
  List<Request> timedOfEachClient() {
    return backlogs.values().stream().map(it -> it.requests.get(it.timed().lane())).toList();
  }

  List<Request> all() {
    return backlogs.values().stream()
        .flatMap(backlog -> backlog.requests.values().stream())
        .toList();
  }
}
