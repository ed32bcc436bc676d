package dev.mesh.cli.security;

import dev.mesh.client.operator.Trust;
import java.util.ArrayList;
import java.util.List;

/** The text of {@code mesh trust status}. */
final class TrustText {
  private TrustText() {}

  static String of(Trust trust) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "epoch      %s, %s".formatted(trust.epoch(), trust.settled() ? "settled" : "handing over"));
    lines.add("this peer  " + trust.role() + advice(trust));
    lines.add("replicas   " + names(trust.replicas()));
    lines.add("clients    " + names(trust.clients()));
    trust
        .groups()
        .forEach(it -> lines.add("group      %s, in epoch %s".formatted(it.name(), it.epoch())));
    for (Trust.Proposal it : trust.proposals()) {
      lines.add(
          "\nproposed list %.12s, for the groups %s".formatted(it.digest(), names(it.groups())));
      it.lines().forEach(line -> lines.add("  " + line));
      lines.add("approved   %s (needs %s)".formatted(names(it.approvedBy()), trust.quorum()));
      if (!it.ready().isEmpty()) {
        lines.add(
            "ready      %s (needs %s, and each new key)"
                .formatted(names(it.ready()), it.readyNeeded()));
      }
    }
    return String.join("\n", lines);
  }

  private static String advice(Trust trust) {
    return switch (trust.role()) {
      case Trust.RETIRED -> trust.settled() ? "; pBFT no longer needs it" : "; keep it running";
      case Trust.JOINING -> "; it waits for a list that names it";
      default -> "";
    };
  }

  private static String names(List<String> names) {
    return names.isEmpty() ? "none" : String.join(", ", names);
  }
}
