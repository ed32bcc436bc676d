package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TaskText;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code mesh peers}: lists the peers. */
@Command(
    name = "peers",
    mixinStandardHelpOptions = true,
    description = "List the peers, as the answering peer sees them.")
final class PeersCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Override
  public void run() {
    JsonNode peers = mesh.client().get("/v1/peers");
    if (mesh.json()) {
      peers.forEach(mesh.console()::print);
    } else {
      table(peers).lines().forEach(mesh.console()::print);
    }
  }

  private static Table table(JsonNode peers) {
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
    for (JsonNode peer : peers) {
      String capabilities = list(peer.path("capabilities"));
      String neighbours = list(peer.path("neighbours"));
      JsonNode reputation = peer.path("reputation");
      String load =
          peer.path("load").properties().stream()
              .map(entry -> entry.getKey() + "=" + number(entry.getValue().asDouble()))
              .collect(Collectors.joining(" "));
      table.row(
          peer.path("id").asText(),
          peer.path("address").asText(),
          TaskText.orDash(peer.path("zone")),
          status(peer),
          peer.has("latencyMs") ? number(peer.path("latencyMs").asDouble()) + " ms" : "-",
          reputation.isNumber() ? number(reputation.asDouble()) : "-",
          neighbours.isEmpty() ? "-" : neighbours,
          capabilities.isEmpty() ? "-" : capabilities,
          load.isEmpty() ? "-" : load);
    }
    return table;
  }

  private static String status(JsonNode peer) {
    String status = peer.path("status").asText();
    return peer.has("why") ? status + " (" + peer.path("why").asText() + ")" : status;
  }

  private static String list(JsonNode texts) {
    return StreamSupport.stream(texts.spliterator(), false)
        .map(JsonNode::asText)
        .collect(Collectors.joining(","));
  }

  /** Formats a number with at most two decimal places. */
  private static String number(double value) {
    return BigDecimal.valueOf(value)
        .setScale(2, RoundingMode.HALF_UP)
        .stripTrailingZeros()
        .toPlainString();
  }
}
