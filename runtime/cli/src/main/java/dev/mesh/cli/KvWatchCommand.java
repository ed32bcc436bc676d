package dev.mesh.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.client.EventStream;
import dev.mesh.client.Urls;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code mesh kv watch}: prints current entries and then their changes. Ends when no peer answers
 * any more.
 */
@Command(
    name = "watch",
    mixinStandardHelpOptions = true,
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
    String path = memory.path() + "?watch=true&prefix=" + Urls.encode(prefix);
    new EventStream(mesh.client(), path, this::print).follow(mesh.console()::report);
  }

  private void print(String event, ObjectNode data) {
    String key = data.path("key").asText();
    String text =
        data.has("version")
            ? "%s %s %s %s"
                .formatted(event, key, data.path("version").asText(), KvListCommand.shorten(data))
            : (event + " " + key).strip();
    mesh.print(Console.MAPPER.createObjectNode().put("event", event).setAll(data), text);
  }
}
