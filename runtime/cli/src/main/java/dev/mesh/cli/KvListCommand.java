package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh kv list}: lists the entries of a namespace. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    description = "List entries, ordered by key.")
final class KvListCommand implements Runnable {
  private static final int PAGE_SIZE = 500;
  private static final int SHOWN_CHARS = 60;

  @Mixin private ClientOptions mesh;
  @Mixin private KvOptions memory;

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      defaultValue = "",
      description = "List only keys with this prefix.")
  private String prefix;

  @Option(names = "--stale", description = KvOptions.STALE)
  private boolean stale;

  @Override
  public void run() {
    Console console = mesh.console();
    MeshClient client = mesh.client();
    Table table = new Table("key", "version", "expires", "value");
    String after = "";
    do {
      JsonNode page = client.get(query(after));
      for (JsonNode entry : page.path("entries")) {
        if (mesh.json()) {
          console.print(entry);
        } else {
          table.row(
              entry.path("key").asText(),
              entry.path("version").asText(),
              TaskText.orDash(entry.path("expires")),
              shorten(entry));
        }
      }
      after = page.path("after").asText();
    } while (!after.isEmpty());
    if (!mesh.json()) {
      table.lines().forEach(console::print);
    }
  }

  private String query(String after) {
    return memory.path()
        + "?limit="
        + PAGE_SIZE
        + "&prefix="
        + Urls.encode(prefix)
        + (after.isEmpty() ? "" : "&after=" + Urls.encode(after))
        + (stale ? "&consistency=stale" : "");
  }

  /** Returns the beginning of an entry's value, or the value's size if the value is not text. */
  static String shorten(JsonNode entry) {
    if (!entry.has("value")) {
      return "(" + entry.path("valueBase64").asText().length() * 3 / 4 + " bytes)";
    }
    String text = entry.path("value").asText();
    return text.length() <= SHOWN_CHARS ? text : text.substring(0, SHOWN_CHARS) + "...";
  }
}
