package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.Optional;

/** Finds messages that no correct peer sends. */
final class HeartbeatRules {
  /** No peer can refute more accusations than this between two restarts. */
  static final long MAX_REFUTATIONS = 1L << 40;

  private HeartbeatRules() {}

  /** Returns what is wrong with a message; empty if it is valid. */
  static Optional<String> findFault(Heartbeat message) {
    if (message.updates().size() > Heartbeat.MAX_UPDATES) {
      return Optional.of(
          "%d updates, more than %d".formatted(message.updates().size(), Heartbeat.MAX_UPDATES));
    } else if (message.links().size() > Heartbeat.MAX_LINKS
        || message.links().stream().anyMatch(it -> it.unheard().size() > LinkReport.MAX_UNHEARD)) {
      return Optional.of(
          "more than %d link reports, or more than %d peers in one"
              .formatted(Heartbeat.MAX_LINKS, LinkReport.MAX_UNHEARD));
    } else if (message.links().stream().anyMatch(HeartbeatRules::hasImpossibleGrades)) {
      return Optional.of(
          "more than %d grades in a link report, or one outside 1 to %d"
              .formatted(LinkReport.MAX_UNHEARD, LinkReport.WORST_GRADE));
    } else if (isImpossible(message.incarnation())) {
      return Optional.of("an impossible incarnation of its own, " + message.incarnation());
    } else if (message instanceof Heartbeat.AskConfirmation it) {
      return findFault(it.from(), it.suspect(), it.suspectIncarnation());
    } else if (message instanceof Heartbeat.Confirmation it) {
      return findFault(it.from(), it.suspect(), it.suspectIncarnation());
    }
    return message.updates().stream().flatMap(update -> findFault(update).stream()).findFirst();
  }

  private static Optional<String> findFault(PeerId from, PeerId suspect, Incarnation suspected) {
    if (suspect.equals(from)) {
      return Optional.of("a suspicion of itself");
    }
    return isImpossible(suspected)
        ? Optional.of("an impossible incarnation of %s, %s".formatted(suspect, suspected))
        : Optional.empty();
  }

  private static Optional<String> findFault(HealthUpdate update) {
    boolean isAboutItself = update.by().equals(update.peer());
    if (isImpossible(update.incarnation())) {
      return Optional.of(
          "an impossible incarnation of %s, %s".formatted(update.peer(), update.incarnation()));
    } else if (isAboutItself != (update.health() == Health.UP)) {
      return Optional.of(
          "%s reported %s as %s".formatted(update.by(), update.peer(), update.health()));
    }
    return Optional.empty();
  }

  private static boolean hasImpossibleGrades(LinkReport report) {
    return report.grades().size() > LinkReport.MAX_UNHEARD
        || report.grades().values().stream().anyMatch(it -> it < 1 || it > LinkReport.WORST_GRADE);
  }

  private static boolean isImpossible(Incarnation incarnation) {
    return incarnation.refutation() < 0 || incarnation.refutation() > MAX_REFUTATIONS;
  }
}
