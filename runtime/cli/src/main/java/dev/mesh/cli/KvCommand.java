package dev.mesh.cli;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.client.RemoteMemory;
import dev.mesh.failures.Failures;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code mesh kv}: reads and writes the shared memory. {@link KvListCommand} and {@link
 * KvWatchCommand} read many keys; the commands here work on a single key.
 */
@Command(
    name = "kv",
    synopsisSubcommandLabel = "(get | put | cas | add | txn | delete | list | watch | usage)",
    subcommands = {KvListCommand.class, KvWatchCommand.class},
    description = {
      "Read and write the memory that all peers share. It stores values under keys, each with a"
          + " version.",
      "Exit code 1: the key does not exist, or does not have the expected version."
    })
final class KvCommand implements Runnable {
  private static final String KEY = "Any text. Slashes make prefixes that can be listed.";
  private static final String VALUE = "The text itself, or - to read standard input.";
  private static final String STANDARD_INPUT = "-";
  private static final String ABSENT = "absent";

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "name an action: get, put, cas, add, txn, delete, list, watch or usage");
  }

  @Command(name = "get", description = "Print a value.")
  void get(
      @Mixin ClientOptions mesh,
      @Mixin KvOptions memory,
      @Option(names = "--stale", description = KvOptions.STALE) boolean stale,
      @Option(
              names = "--out",
              paramLabel = "FILE",
              description = "Write the value to a file instead.")
          Path out,
      @Parameters(paramLabel = "KEY", description = KEY) String key) {
    RemoteMemory.Entry entry =
        memory.open(mesh, stale).get(key).orElseThrow(() -> memory.notFound(key));
    byte[] value = entry.value().toArray();
    if (mesh.json()) {
      mesh.console().print(stale ? Wire.write(entry).put("stale", true) : Wire.write(entry));
    } else if (out != null) {
      writeFile(out, value);
    } else {
      mesh.console().printData(JsonFields.utf8(value).orElseThrow(() -> notText(key)));
    }
  }

  private static CliException notText(String key) {
    return new CliException(
        ExitCode.FAILED,
        "the value of '%s' is not UTF-8; use --out FILE or --json to get its bytes".formatted(key));
  }

  @Command(
      name = "put",
      description = "Write a value, replace any old one, and print the new version.")
  void put(
      @Mixin ClientOptions mesh,
      @Mixin KvWriteOptions memory,
      @Parameters(paramLabel = "KEY", description = KEY) String key,
      @Parameters(paramLabel = "VALUE", description = VALUE) String value) {
    mesh.printUnlessJson(
        Long.toString(memory.open(mesh).write(key, content(value), memory.lifetime())));
  }

  @Command(
      name = "cas",
      description = "Compare and set: write a value if the key has the expected version.")
  void compareAndSet(
      @Mixin ClientOptions mesh,
      @Mixin KvWriteOptions memory,
      @Parameters(paramLabel = "KEY", description = KEY) String key,
      @Parameters(
              paramLabel = "EXPECTED",
              description =
                  "The expected version, as printed by 'get --json' or by a write. 'absent' means that the key must not exist.")
          String expected,
      @Parameters(paramLabel = "VALUE", description = VALUE) String value) {
    RemoteMemory.Options options = memory.lifetime().ifVersion(versionOrAbsent(expected));
    mesh.printUnlessJson(Long.toString(memory.open(mesh).write(key, content(value), options)));
  }

  @Command(
      name = "add",
      description = "Add to a counter, and print the sum. A missing key counts as 0.")
  void add(
      @Mixin ClientOptions mesh,
      @Mixin KvOptions memory,
      @Parameters(paramLabel = "KEY", description = KEY) String key,
      @Parameters(paramLabel = "N", defaultValue = "1", description = "A whole number (1).")
          long delta) {
    mesh.printUnlessJson(Long.toString(memory.open(mesh).add(key, delta).value()));
  }

  @Command(
      name = "txn",
      description =
          "Make several writes at once if all comparisons hold, and print the new versions. Without --if, --put and --delete, read the transaction as JSON from standard input.")
  void transact(
      @Mixin ClientOptions mesh,
      @Mixin KvOptions memory,
      @Option(
              names = "--if",
              paramLabel = "KEY=VERSION",
              description = "The key must have this version, or be 'absent'.")
          Map<String, String> comparisons,
      @Option(names = "--put", paramLabel = "KEY=VALUE", description = "Write a value.")
          Map<String, String> values,
      @Option(names = "--delete", paramLabel = "KEY", description = "Delete a key.")
          List<String> deletions) {
    RemoteMemory.Transaction all = RemoteMemory.Transaction.empty();
    for (Map.Entry<String, String> it : entries(comparisons)) {
      all = all.ifVersion(it.getKey(), versionOrAbsent(it.getValue()));
    }
    for (Map.Entry<String, String> it : entries(values)) {
      all = all.put(it.getKey(), it.getValue().getBytes(StandardCharsets.UTF_8));
    }
    for (String key : deletions == null ? List.<String>of() : deletions) {
      all = all.delete(key);
    }
    Map<String, Long> versions =
        all.equals(RemoteMemory.Transaction.empty())
            ? memory.open(mesh).commit(content(STANDARD_INPUT))
            : memory.open(mesh).commit(all);
    Table table = new Table("key", "version");
    versions.forEach(table::row);
    mesh.printUnlessJson(versions.isEmpty() ? "committed" : String.join("\n", table.lines()));
  }

  private static Set<Map.Entry<String, String>> entries(Map<String, String> option) {
    return option == null ? Set.of() : option.entrySet();
  }

  @Command(name = "delete", description = "Delete a key.")
  void delete(
      @Mixin ClientOptions mesh,
      @Mixin KvOptions memory,
      @Option(
              names = "--if-version",
              paramLabel = "N",
              description = "Delete the key only if it has this version.")
          String expected,
      @Parameters(paramLabel = "KEY", description = KEY) String key) {
    RemoteMemory opened = memory.open(mesh);
    if (!(expected == null ? opened.delete(key) : opened.delete(key, parseVersion(expected)))) {
      throw memory.notFound(key);
    }
    mesh.print(
        Console.MAPPER.createObjectNode().put("key", key).put("deleted", true), "deleted " + key);
  }

  @Command(
      name = "usage",
      description =
          "Print how full the namespace's Raft group is. It may store other" + " namespaces, too.")
  void usage(@Mixin ClientOptions mesh, @Mixin KvOptions memory) {
    RemoteMemory.Usage usage = memory.open(mesh).usage();
    Table table = new Table("Raft group", "keys", "of", "bytes", "of");
    table.row(usage.group(), usage.keys(), usage.maxKeys(), usage.bytes(), usage.maxBytes());
    mesh.printUnlessJson(String.join("\n", table.lines()));
  }

  private static byte[] content(String value) {
    if (!value.equals(STANDARD_INPUT)) {
      return value.getBytes(StandardCharsets.UTF_8);
    }
    try {
      return System.in.readAllBytes();
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot read standard input: " + Failures.describe(e));
    }
  }

  private static void writeFile(Path file, byte[] bytes) {
    try {
      Files.write(file, bytes);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot write --out '%s': %s".formatted(file, Failures.describe(e)));
    }
  }

  private static long versionOrAbsent(String text) {
    return text.equals(ABSENT) ? RemoteMemory.ABSENT : parseVersion(text);
  }

  private static long parseVersion(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw CliException.wrongUsage(
          "'%s' is not a version; give a number, or 'absent'".formatted(text));
    }
  }
}
