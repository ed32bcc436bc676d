package dev.mesh.protocols.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A bidder that can run a task.
 *
 * @param kind the kind of the task
 * @param match the {@link CapabilityMatch#score} of the bidder
 */
public record Candidate<B extends Bidder>(B bidder, String kind, double match) {
  /** The maximum number of kinds that {@link #whyNone} lists. */
  private static final int MAX_NAMED = 20;

  boolean hasRoom() {
    return bidder.hasRoom(kind);
  }

  Performance performance() {
    return bidder.performance(kind);
  }

  /** Returns the bidders that have a handler and enough capabilities, in the order of their ids. */
  public static <B extends Bidder> List<Candidate<B>> among(
      Collection<B> bidders, Requirement requirement) {
    List<Candidate<B>> able = new ArrayList<>();
    for (B bidder : bidders) {
      if (bidder.mayRun(requirement) && !bidder.isDraining(requirement.kind())) {
        able.add(new Candidate<>(bidder, requirement.kind(), match(bidder, requirement).score()));
      }
    }
    able.sort(Comparator.comparing(candidate -> candidate.bidder().peer()));
    return able;
  }

  /** Names the bidders that could run a task, when none of them offers a slot. */
  private static Optional<String> whyNoSlots(
      Collection<? extends Bidder> bidders, Requirement requirement) {
    List<String> able =
        bidders.stream()
            .filter(it -> it.mayRun(requirement))
            .map(it -> it.peer().value())
            .sorted()
            .toList();
    return able.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "every peer that can run it is draining, or its handlers hang or wait: %s; 'mesh status' tells which, and 'mesh drain PEER --undo' ends a drain"
                .formatted(String.join(", ", able)));
  }

  /** Returns the reason why no bidder can run a task, as a text for users. */
  public static String whyNone(Collection<? extends Bidder> bidders, Requirement requirement) {
    Optional<String> noSlots = whyNoSlots(bidders, requirement);
    if (noSlots.isPresent()) {
      return noSlots.get();
    }
    Comparator<CapabilityMatch> byFit =
        Comparator.<CapabilityMatch>comparingInt(it -> -it.missing().size())
            .thenComparingDouble(CapabilityMatch::coverage);
    return bidders.stream()
        .filter(bidder -> bidder.kinds().contains(requirement.kind()))
        .max(Comparator.comparing(bidder -> match(bidder, requirement), byFit))
        .map(best -> whyNot(best, requirement))
        .orElseGet(() -> whyNoKind(bidders, requirement.kind()));
  }

  /** Returns the code that belongs to {@link #whyNone}. */
  public static WaitCode codeOfNone(Collection<? extends Bidder> bidders, Requirement requirement) {
    List<? extends Bidder> handlers =
        bidders.stream().filter(it -> it.kinds().contains(requirement.kind())).toList();
    if (handlers.isEmpty()) {
      return WaitCode.NO_HANDLER;
    } else if (handlers.stream().anyMatch(it -> it.mayRun(requirement))) {
      return WaitCode.NO_SLOTS;
    }
    return handlers.stream().anyMatch(it -> match(it, requirement).isEligible())
        ? WaitCode.OTHER
        : WaitCode.NO_CAPABILITY;
  }

  /** Returns why even the bidder with the best capabilities cannot run a task. */
  private static String whyNot(Bidder best, Requirement requirement) {
    CapabilityMatch match = match(best, requirement);
    if (match.isEligible()) {
      return "the task must not run at %s, and no other peer can run it"
          .formatted(String.join(", ", requirement.avoided()));
    } else if (!match.missing().isEmpty()) {
      return "no peer with a handler offers all required capabilities; the best is %s, which lacks %s"
          .formatted(best.peer(), String.join(", ", match.missing()));
    }
    return String.format(
        Locale.ROOT,
        "no peer with a handler offers at least %s of the capabilities %s; the best is %s with"
            + " %.2f",
        CapabilityMatch.MIN_COVERAGE,
        requirement.capabilities(),
        best.peer(),
        match.coverage());
  }

  private static CapabilityMatch match(Bidder bidder, Requirement requirement) {
    return CapabilityMatch.of(requirement, bidder.capabilities());
  }

  private static String whyNoKind(Collection<? extends Bidder> bidders, String kind) {
    SortedSet<String> kinds = new TreeSet<>();
    bidders.forEach(bidder -> kinds.addAll(bidder.kinds()));
    List<String> named = kinds.stream().limit(MAX_NAMED).toList();
    return "no peer has a handler for kind '%s', and no outside worker asks for it now; the peers have handlers for %s%s"
        .formatted(
            kind,
            named.isEmpty() ? "nothing" : String.join(", ", named),
            kinds.size() > MAX_NAMED ? " and " + (kinds.size() - MAX_NAMED) + " more" : "");
  }
}
