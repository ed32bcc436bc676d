package dev.mesh.cli;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.operator.PeerInfo;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code mesh peers}: lists the peers. */
@Command(name = "peers", description = "List the peers, as the answering peer sees them.")
final class PeersCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Override
  public void run() {
    Table table =
        new Table(
            "id",
            "address",
            "zone",
            "status",
            "latency",
            "reputation",
            "neighbours",
            "capabilities",
            "load");
    mesh.print(mesh.operator().peers(), table, PeersCommand::row);
  }

  private static List<String> row(PeerInfo peer) {
    List<String> load = new ArrayList<>();
    peer.load().forEach((name, value) -> load.add(name + "=" + number(value)));
    return Stream.of(
            peer.id(),
            peer.address(),
            peer.zone(),
            peer.status() + peer.why().map(why -> " (" + why + ")").orElse(""),
            peer.latencyMs().map(millis -> number(millis) + " ms").orElse(""),
            peer.reputation().map(PeersCommand::number).orElse(""),
            String.join(",", peer.neighbours()),
            String.join(",", peer.capabilities()),
            String.join(" ", load))
        .map(cell -> cell.isEmpty() ? "-" : cell)
        .toList();
  }

  /** Formats a number with at most two decimal places. */
  private static String number(double value) {
    return BigDecimal.valueOf(value)
        .setScale(2, RoundingMode.HALF_UP)
        .stripTrailingZeros()
        .toPlainString();
  }
}
