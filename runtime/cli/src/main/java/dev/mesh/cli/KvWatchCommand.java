package dev.mesh.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.client.Reply;
import dev.mesh.wire.MemoryJson;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code mesh kv watch}: prints current entries and then their changes. Ends when no peer answers
 * any more.
 */
@Command(
    name = "watch",
    description =
        "Print the current entries, then their changes, until interrupted. Quick changes of one key are merged.")
final class KvWatchCommand implements Runnable {
  @Mixin private ClientOptions mesh;
  @Mixin private KvOptions memory;

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      defaultValue = "",
      description = "Watch only keys with this prefix.")
  private String prefix;

  @Override
  public void run() {
    memory.open(mesh).events(prefix, this::print).follow(mesh.console()::report);
  }

  private void print(String event, ObjectNode data) {
    MemoryJson.Change it = Reply.of(data, MemoryJson.Change.class).value();
    String text =
        it.value()
            .map(value ->
                "%s %s %s %s"
                    .formatted(event, it.key(), it.version(), KvListCommand.shorten(value)))
            .orElse((event + " " + it.key()).strip());
    mesh.print(Console.MAPPER.createObjectNode().put("event", event).setAll(data), text);
  }
}
