package dev.mesh.cli.coordination;

import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.lock.RemoteLock;
import dev.mesh.wire.LockJson;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code mesh locks}: lists the locks in use. */
@Command(
    name = "locks",
    description = "List the locks in use: who holds or waits for them, and since when.")
public final class LocksCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Override
  public void run() {
    Table table = new Table("lock", "state", "owner", "token", "since", "session");
    ArrayNode json = Console.MAPPER.createArrayNode();
    for (Reply<LockJson.Lock> reply : RemoteLock.list(mesh.client())) {
      LockJson.Lock lock = reply.value();
      addRows(table, lock.name(), "held", lock.holders(), lock.moreHolders());
      addRows(table, lock.name(), "waits", lock.waiting(), lock.moreWaiting());
      json.add(reply.json());
    }
    mesh.print(json, String.join("\n", table.lines()));
  }

  private static void addRows(
      Table table, String lock, String state, List<LockJson.Holder> listed, int more) {
    for (LockJson.Holder it : listed) {
      table.row(
          lock,
          it.mode().equals(Optional.of(LockJson.Mode.SHARED)) ? state + ", shared" : state,
          it.owner(),
          it.token() == 0 ? "-" : it.token(),
          it.since(),
          it.session());
    }
    if (more > 0) {
      table.row(lock, state, "(%s more)".formatted(more), "-", "-", "-");
    }
  }
}
