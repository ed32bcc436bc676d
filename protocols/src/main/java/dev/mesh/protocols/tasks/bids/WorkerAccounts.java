package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The peers that have reported to this leader. Only workers that are {@link #present} get tasks.
 */
public final class WorkerAccounts {
  private final Map<PeerId, WorkerAccount> accounts = new TreeMap<>();

  /** The workers whose peers were live at the latest check, or have registered since. */
  private List<WorkerAccount> present = List.of();

  /** Requests for the bids of workers that this leader does not know. */
  private Map<PeerId, Orders> requests = new LinkedHashMap<>();

  private HashPlacement ring;

  private final LedgerClock clock;
  private final LongSupplier turns;

  WorkerAccounts(HashPlacement ring, LedgerClock clock, LongSupplier turns) {
    this.clock = clock;
    this.turns = turns;
    this.ring = ring;
  }

  /** Returns the hash ring of all peers, which places tasks by hash. */
  public HashPlacement ring() {
    return ring;
  }

  public void updateRing(HashPlacement latest) {
    ring = latest;
  }

  public Optional<WorkerAccount> findPresent(PeerId peer) {
    return present.stream().filter(worker -> worker.peer().equals(peer)).findFirst();
  }

  public boolean hasWorkerFor(Requirement requirement) {
    return !Candidate.among(present, requirement).isEmpty();
  }

  /** Returns whether a peer of the mesh is away, or has not made its bid to this leader yet. */
  public boolean missesPeer() {
    return present.size() < ring.peers();
  }

  public Optional<WorkerAccount> find(WorkerId id) {
    return Optional.ofNullable(accounts.get(id.peer())).filter(worker -> worker.id().equals(id));
  }

  public List<WorkerAccount> present() {
    return present;
  }

  /**
   * Creates a {@link WorkerAccount} for the sender of a report, if the sender is new or has
   * restarted. If the report has no bid (offer to run tasks), asks the sender for its bid first.
   *
   * @return whether there is a new account
   */
  public boolean register(WorkerReport report) {
    PeerId peer = report.worker().peer();
    WorkerAccount known = accounts.get(peer);
    if (known != null && known.id().incarnation() >= report.worker().incarnation()) {
      return false;
    } else if (report.bid().isEmpty()) {
      requests.put(peer, Orders.askingForBid(report.worker()));
      return false;
    }
    WorkerAccount added = new WorkerAccount(report.worker(), report.bid().get(), clock, turns);
    accounts.put(peer, added);
    List<WorkerAccount> all = new ArrayList<>(present);
    all.remove(known);
    all.add(added);
    present = List.copyOf(all);
    return true;
  }

  /** Updates which workers are present, and returns whether that has changed. */
  public boolean updatePresent(WorkerLiveness peers) {
    List<WorkerAccount> live =
        accounts.values().stream().filter(worker -> peers.isLive(worker.id())).toList();
    if (live.size() == present.size() && live.containsAll(present)) {
      return false;
    }
    present = live;
    return true;
  }

  /** Returns the orders that have accumulated since the last call. */
  public Map<PeerId, Orders> takeOrders() {
    Map<PeerId, Orders> orders = requests;
    requests = new LinkedHashMap<>();
    for (WorkerAccount worker : accounts.values()) {
      if (worker.hasOrders()) {
        orders.put(worker.peer(), worker.takeOrders());
      }
    }
    return orders;
  }
}
