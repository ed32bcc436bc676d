package dev.mesh.cli.bench.gossip;

import static dev.mesh.cli.client.PlainText.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.simulation.OverlayFigures;
import java.util.List;
import java.util.OptionalInt;

/** Reports how well a simulated overlay stayed connected. */
record OverlayReport(OverlayFigures figures) {
  private static final double PERCENT = 100;

  List<String> lines() {
    return List.of(
        format(
            "Overlay: %d to %d neighbours, %d peers whose failure would split it; sent per peer and"
                + " round at rest: %.1f messages, %.0f bytes",
            figures.idle().fewestNeighbours(),
            figures.idle().mostNeighbours(),
            figures.idle().cutPoints(),
            figures.idle().messages(),
            figures.idle().bytes()),
        format(
            "When a third of the peers fails: %.1f%% of the others stay connected, all again after"
                + " %s rounds; ring, degrees and zones are correct after %s",
            PERCENT * figures.massFailure().stillConnected(),
            rounds(figures.massFailure().roundsUntilConnected()),
            rounds(figures.massFailure().roundsUntilRepaired())),
        format(
            "When %d%% of the peers are replaced in each round: at least %.2f%% are connected,"
                + " without those that joined in the last ten rounds",
            OverlayFigures.CHURN_PERCENT, PERCENT * figures.connectedUnderChurn()));
  }

  void addTo(ObjectNode json) {
    ObjectNode overlay = json.putObject("overlay");
    overlay.put("messagesPerPeerAndRound", figures.idle().messages());
    overlay.put("bytesPerPeerAndRound", figures.idle().bytes());
    overlay.put("cutPoints", figures.idle().cutPoints());
    overlay.put("fewestNeighbours", figures.idle().fewestNeighbours());
    overlay.put("mostNeighbours", figures.idle().mostNeighbours());
    overlay.put("connectedWhenAThirdFails", figures.massFailure().stillConnected());
    figures
        .massFailure()
        .roundsUntilConnected()
        .ifPresent(rounds -> overlay.put("allConnectedAfterRounds", rounds));
    figures
        .massFailure()
        .roundsUntilRepaired()
        .ifPresent(rounds -> overlay.put("rightAfterRounds", rounds));
    overlay.put("connectedUnderChurn", figures.connectedUnderChurn());
  }

  private static String rounds(OptionalInt rounds) {
    return rounds.isPresent() ? Integer.toString(rounds.getAsInt()) : "(not in time)";
  }
}
