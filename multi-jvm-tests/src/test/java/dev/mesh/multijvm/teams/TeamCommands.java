package dev.mesh.multijvm.teams;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.command;
import static dev.mesh.testing.Patience.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** Runs commands in one JVM, whose environment has the token of the team billing. */
final class TeamCommands {
  static final String PASSED = "all commands have passed";
  private static final int REFUSED = 1;

  private TeamCommands() {}

  public static void main(String[] arguments) throws IOException {
    submits();
    changesTasks();
    sharesNames();
    try (Workflows workflows = workflows()) {
      retriesAndVotes(workflows);
    }
    seesTheWorkOfItsKinds();
    for (String it : List.of("peers", "events", "run --json -- true ::: a")) {
      assertHas("token", command(REFUSED, it));
    }
    System.out.println(PASSED);
  }

  private static void submits() throws IOException {
    assertTrue(command(0, "submit --kind echo").startsWith("billing."));
    assertHas("begin it with 'billing.'", command(1, "submit --kind echo --id plain"));
    String id = UUID.randomUUID().toString();
    String large = "x".repeat(300_000);
    Files.writeString(Path.of("large"), large);
    assertHas(
        "billing." + id, command(0, "submit --kind echo --payload @large --wait 1m --id", id));
    assertEquals(large, command(0, "task --result", id));
    assertHas(
        "completed", command(0, "submit --kind echo --group billing.g --wait 1m --after", id));
    assertHas("billing." + id, command(0, "tasks --kind echo"));
    assertHas("1 completed", command(0, "group billing.g"));
  }

  private static void changesTasks() throws IOException {
    String id = UUID.randomUUID().toString();
    assertEquals("billing." + id, command(0, "submit --kind billing.idle --signal go=1 --id", id));
    assertHas("has the signal", command(0, "signal %s stop".formatted(id)));
    assertHas("go", command(0, "history", id));
    assertHas("exported 1 task", command(0, "export open.jsonl --kind billing.idle"));
    assertHas("billing." + id, Files.readString(Path.of("open.jsonl")));
    command(0, "cancel", id);
    assertHas("cancelled by billing", command(0, "task", id));
  }

  private static void seesTheWorkOfItsKinds() throws IOException {
    RemoteMesh shop = client("TOKEN_shop");
    shop.submit(Task.of("billing.order", "1").id("shop.exported"));
    command(0, "submit --kind billing.order --id billing.exported");
    for (String kinds : List.of("", " --kind billing.order")) {
      command(0, "export all.jsonl" + kinds);
      List<String> lines = Files.readAllLines(Path.of("all.jsonl"));
      for (String id : List.of("shop.exported", "billing.exported")) {
        // Only an export that knows the feature level has the stand-in for a seed.
        assertEquals(1, lines.stream().filter(it -> it.contains("export:" + id)).count(), id);
      }
    }
    assertFalse(command(0, "tasks --kind billing.order").contains("shop.exported"));
    assertHas("shop.exported", command(0, "tasks --kind billing.order --any-owner"));
    await().atMost(SOON).untilAsserted(() -> assertHas("billing.order", command(0, "status")));
    assertHas("\"alerts\":", command(0, "status --json"));
    command(0, "serial");
    command(0, "cancel shop.exported");
    command(0, "cancel billing.exported");
  }

  private static void sharesNames() {
    String schedule = command(0, "schedule add @yearly --kind echo").split(" ", 2)[0];
    assertTrue(command(0, "schedule run", schedule).startsWith("billing."));
    assertHas(schedule, command(0, "schedule list"));
    command(0, "kv put colour blue");
    assertEquals("blue", command(0, "kv get colour -n billing.default"));
    assertHas("colour", command(0, "kv list"));
    command(0, "lock billing.printer -- true");
    for (String it : List.of("locks", "kv usage", "pause", "retention", "serial billing.ada")) {
      command(0, it);
    }
    String request = "{\"jsonrpc\": \"2.0\", \"id\": 1, \"method\": \"tools/list\"}\n";
    System.setIn(new ByteArrayInputStream(request.getBytes(UTF_8)));
    assertHas("\"tools\":[", command(0, "mcp"));
  }

  private static void retriesAndVotes(Workflows workflows) {
    Vote vote = Vote.of("Refund?", 1, List.of("billing"), SOON);
    workflows.handle(
        Kind.of("billing.refund", Void.class, Boolean.class).retries(0),
        (none, steps) -> {
          assertFalse(steps.attempt() == 1, "the first attempt fails");
          return steps.vote("approval", vote).isApproved();
        });
    command(1, "submit --kind billing.refund --id billing.refund --wait 1m");
    assertHas("retrying billing.refund", command(0, "retry --all --kind billing.refund"));
    // The list fails for a moment while the mesh makes the group of its first decision.
    await().atMost(SOON).untilAsserted(() -> assertHas("open", command(0, "decision")));
    String open = command(0, "decision --json");
    command(0, "vote %s yes".formatted(open.replaceFirst(".*?\"id\":\"([^\"]+)\".*", "$1")));
    assertEquals("true", command(0, "task billing.refund --result --wait 1m"));
    assertHas("retried by billing", command(0, "task billing.refund"));
  }

  private static Workflows workflows() {
    return RemoteWorkflows.of(client("MESH_HTTP_TOKEN"), WorkerOptions.DEFAULT);
  }

  private static RemoteMesh client(String tokenVariable) {
    Credentials credentials =
        Credentials.of(Path.of(System.getenv("MESH_KEYS"))).withToken(System.getenv(tokenVariable));
    MeshClient client =
        new MeshClient(List.of(URI.create(System.getenv("MESH_URL"))), credentials, SOON);
    return new RemoteMesh(client);
  }
}
