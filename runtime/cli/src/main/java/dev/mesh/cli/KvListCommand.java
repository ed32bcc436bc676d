package dev.mesh.cli;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.RemoteMemory;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeNotes;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh kv list}: lists the entries of a namespace. */
@Command(name = "list", description = "List entries, ordered by key.")
final class KvListCommand implements Runnable {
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
    Table table = new Table("key", "version", "expires", "value");
    memory.open(mesh, stale).entries(prefix).forEach(it -> addRow(table, it));
    table.lines().forEach(mesh::printUnlessJson);
  }

  private void addRow(Table table, RemoteMemory.Entry entry) {
    if (!mesh.json()) {
      String expires = entry.expires().map(Instant::toString).orElse("-");
      table.row(entry.key(), entry.version(), expires, shorten(entry.value()));
    }
  }

  /** Returns the beginning of a value, or the value's size if the value is not text. */
  static String shorten(Bytes value) {
    return JsonFields.utf8(TypeNotes.strip(value).toArray())
        .map(text -> text.length() <= SHOWN_CHARS ? text : text.substring(0, SHOWN_CHARS) + "...")
        .orElse("(" + value.length() + " bytes)");
  }
}
