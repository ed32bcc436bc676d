package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.placement.WantedCapability;
import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Says why a due task has no worker. */
public final class WaitReasons {
  private static final int MAX_NAMED = 3;

  /** A reason, for programs and for users. */
  public record Why(WaitCode code, String text) {}

  private final LedgerState state;
  private final Pauses pauses;
  private final Markets markets;

  public WaitReasons(Books books, Markets markets) {
    this.state = books.state();
    this.pauses = books.pauses();
    this.markets = markets;
  }

  public Why of(String id, Bytes requirement) {
    Market market = markets.of(requirement);
    String kind = market.requirement().kind();
    List<BidView> bids = market.bids(id, Optional.empty(), BidView.Fate.WON);
    boolean hasPeer = bids.stream().anyMatch(it -> !it.worker().isOutside());
    if (pauses.isPaused(kind)) {
      return new Why(WaitCode.OTHER, pauses.whyPaused(kind));
    } else if (bids.isEmpty()) {
      return whyNone(market.requirement());
    } else if (hasPeer && market.isByHash()) {
      return new Why(
          WaitCode.OTHER,
          market
              .ownerByHash(id)
              .map(it -> "peer " + it.peer() + ", to which the task belongs by hash, is busy")
              .orElse("no peer that can run it is on the hash ring yet"));
    }
    boolean isAnyPresent = market.candidates().stream().anyMatch(it -> it.bidder().isPresent());
    return new Why(
        hasPeer ? WaitCode.OTHER : codeOfPrograms(market.requirement()),
        isAnyPresent
            ? whyBusy(bids)
            : "every worker that can run it has stopped asking for tasks; see 'mesh workers'");
  }

  private WaitCode codeOfPrograms(Requirement requirement) {
    return state.has(Behaviour.WORKER_VIEWS)
        ? WaitCode.BUSY_WORKERS
        : Candidate.codeOfNone(markets.peers().present(), requirement);
  }

  private static String whyBusy(List<BidView> bids) {
    List<String> resting = namesOf(bids, BidView.Fate.RESTING);
    List<String> failed = namesOf(bids, BidView.Fate.FAILED_HERE);
    List<WorkerName> all = bids.stream().map(BidView::worker).distinct().toList();
    String sort = all.stream().anyMatch(WorkerName::isOutside) ? "worker" : "peer";
    if (!failed.isEmpty()) {
      return "it has failed at %s, and waits for another %s; see 'mesh workers'"
          .formatted(some(failed), sort);
    } else if (!resting.isEmpty()) {
      return "the mesh rests %s because of failures, and every other %s that can run it is busy; see 'mesh workers'"
          .formatted(some(resting), sort);
    }
    return all.size() == 1
        ? "%s %s, the only one that can run it, is busy".formatted(sort, all.get(0).name())
        : "all %s %ss that can run it are busy".formatted(all.size(), sort);
  }

  private Why whyNone(Requirement requirement) {
    List<WorkerAccount> peers = markets.peers().present();
    WaitCode code = Candidate.codeOfNone(peers, requirement);
    List<ProgramBid> programs =
        markets
            .programs()
            .all()
            .filter(it -> it.kinds().contains(requirement.kind()) && !it.hasLeft())
            .toList();
    List<String> drained =
        programs.stream()
            .filter(it -> it.mayRun(requirement))
            .map(it -> it.record.name.text())
            .distinct()
            .toList();
    if (code != WaitCode.NO_SLOTS && !drained.isEmpty()) {
      return new Why(
          codeOfPrograms(requirement),
          "every worker that can run it is drained: %s; see 'mesh workers'"
              .formatted(some(drained)));
    }
    if (code == WaitCode.NO_HANDLER
        && programs.isEmpty()
        && markets.programs().mayHold(requirement.kind())) {
      return new Why(
          codeOfPrograms(requirement),
          "the workers that hold tasks of its kind do not ask for more now");
    }
    return programs.stream()
        .min(Comparator.comparingInt(it -> lacks(it, requirement).size()))
        .filter(it -> code == WaitCode.NO_HANDLER && !lacks(it, requirement).isEmpty())
        .map(it ->
            new Why(
                WaitCode.NO_CAPABILITY,
                "no worker with a handler offers its capabilities; the best is %s, which lacks %s"
                    .formatted(it.peer(), String.join(", ", lacks(it, requirement)))))
        .orElseGet(() -> new Why(code, Candidate.whyNone(peers, requirement)));
  }

  private static List<String> lacks(ProgramBid program, Requirement requirement) {
    return requirement.capabilities().stream()
        .flatMap(it -> WantedCapability.parse(it).stream())
        .filter(it -> it.level() != WantedCapability.Level.PREFERRED)
        .map(WantedCapability::name)
        .filter(it -> !program.capabilities().contains(it))
        .toList();
  }

  private static List<String> namesOf(List<BidView> bids, BidView.Fate fate) {
    return bids.stream()
        .filter(it -> it.fate() == fate)
        .map(it -> it.worker().text())
        .distinct()
        .toList();
  }

  private static String some(List<String> names) {
    return names.size() <= MAX_NAMED
        ? String.join(", ", names)
        : "%s and %s more"
            .formatted(String.join(", ", names.subList(0, MAX_NAMED)), names.size() - MAX_NAMED);
  }
}
