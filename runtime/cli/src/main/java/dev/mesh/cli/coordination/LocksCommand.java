package dev.mesh.cli.coordination;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code mesh locks}: lists the locks in use. */
@Command(
    name = "locks",
    mixinStandardHelpOptions = true,
    description = "List the locks in use: who holds or waits for them, and since when.")
public final class LocksCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Override
  public void run() {
    JsonNode locks = mesh.client().get("/v1/locks");
    Table table = new Table("lock", "state", "owner", "token", "since", "session");
    for (JsonNode lock : locks) {
      addAll(table, lock, "holders", "held");
      addRest(table, lock, "moreHolders", "held");
      addAll(table, lock, "waiting", "waits");
      addRest(table, lock, "moreWaiting", "waits");
    }
    mesh.print(locks, String.join("\n", table.lines()));
  }

  private static void addAll(Table table, JsonNode lock, String field, String state) {
    for (JsonNode claim : lock.path(field)) {
      table.row(
          lock.path("name").asText(),
          claim.path("mode").asText().equals("shared") ? state + ", shared" : state,
          claim.path("owner").asText(),
          claim.path("token").asText("-"),
          claim.path("since").asText(),
          claim.path("session").asText());
    }
  }

  private static void addRest(Table table, JsonNode lock, String field, String state) {
    if (lock.has(field)) {
      table.row(
          lock.path("name").asText(), state, "(%s more)".formatted(lock.get(field)), "-", "-", "-");
    }
  }
}
