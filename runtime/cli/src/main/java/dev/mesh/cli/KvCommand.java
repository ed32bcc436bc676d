package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.persistence.Failures;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    mixinStandardHelpOptions = true,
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

  @Command(name = "get", mixinStandardHelpOptions = true, description = "Print a value.")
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
    HttpResponse<byte[]> response =
        mesh.client().read(memory.path(key) + (stale ? "?consistency=stale" : ""));
    if (mesh.json()) {
      mesh.console().print(json(key, response));
    } else if (out != null) {
      writeFile(out, response.body());
    } else {
      mesh.console().printData(text(response.body()).orElseThrow(() -> notText(key)));
    }
  }

  private static CliException notText(String key) {
    return new CliException(
        ExitCode.FAILED,
        "the value of '%s' is not UTF-8; use --out FILE or --json to get its bytes".formatted(key));
  }

  @Command(
      name = "put",
      mixinStandardHelpOptions = true,
      description = "Write a value, replace any old one, and print the new version.")
  void put(
      @Mixin ClientOptions mesh,
      @Mixin KvWriteOptions memory,
      @Parameters(paramLabel = "KEY", description = KEY) String key,
      @Parameters(paramLabel = "VALUE", description = VALUE) String value) {
    write(mesh, memory.writePath(key), Map.of(), value);
  }

  @Command(
      name = "cas",
      mixinStandardHelpOptions = true,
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
    Map<String, String> condition =
        expected.equals(ABSENT) ? Map.of("If-None-Match", "*") : ifMatch(expected);
    write(mesh, memory.writePath(key), condition, value);
  }

  @Command(
      name = "add",
      mixinStandardHelpOptions = true,
      description = "Add to a counter, and print the sum. A missing key counts as 0.")
  void add(
      @Mixin ClientOptions mesh,
      @Mixin KvOptions memory,
      @Parameters(paramLabel = "KEY", description = KEY) String key,
      @Parameters(paramLabel = "N", defaultValue = "1", description = "A whole number (1).")
          long delta) {
    JsonNode sum =
        mesh.client().writeForJson("PUT", memory.path(key) + "?add=" + delta, new byte[0]);
    mesh.print(sum, sum.path("value").asText());
  }

  @Command(
      name = "txn",
      mixinStandardHelpOptions = true,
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
    ObjectNode json = Console.MAPPER.createObjectNode();
    if (comparisons != null) {
      comparisons.forEach(
          (key, version) ->
              json.withArray("compare")
                  .addObject()
                  .put("key", key)
                  .put("version", version.equals(ABSENT) ? 0 : parseVersion(version)));
    }
    if (values != null) {
      values.forEach(
          (key, value) -> json.withArray("write").addObject().put("key", key).put("value", value));
    }
    if (deletions != null) {
      deletions.forEach(
          key -> json.withArray("write").addObject().put("key", key).put("delete", true));
    }
    JsonNode answer =
        mesh.client()
            .writeForJson(
                "POST", memory.path(), content(json.isEmpty() ? STANDARD_INPUT : json.toString()));
    Table table = new Table("key", "version");
    answer.path("versions").forEachEntry((key, version) -> table.row(key, version.asText()));
    mesh.print(
        answer, answer.path("versions").isEmpty() ? "committed" : String.join("\n", table.lines()));
  }

  @Command(name = "delete", mixinStandardHelpOptions = true, description = "Delete a key.")
  void delete(
      @Mixin ClientOptions mesh,
      @Mixin KvOptions memory,
      @Option(
              names = "--if-version",
              paramLabel = "N",
              description = "Delete the key only if it has this version.")
          String expected,
      @Parameters(paramLabel = "KEY", description = KEY) String key) {
    Map<String, String> condition = expected == null ? Map.of() : ifMatch(expected);
    mesh.client().write("DELETE", memory.path(key), condition, new byte[0]);
    mesh.print(
        Console.MAPPER.createObjectNode().put("key", key).put("deleted", true), "deleted " + key);
  }

  @Command(
      name = "usage",
      mixinStandardHelpOptions = true,
      description =
          "Print how full the namespace's Raft group is. It may store other" + " namespaces, too.")
  void usage(@Mixin ClientOptions mesh, @Mixin KvOptions memory) {
    JsonNode usage = mesh.client().get(memory.path() + "?usage=true");
    Table table = new Table("Raft group", "keys", "of", "bytes", "of");
    table.row(
        usage.path("group").asText(),
        usage.path("keys").asText(),
        usage.path("maxKeys").asText(),
        usage.path("bytes").asText(),
        usage.path("maxBytes").asText());
    mesh.print(usage, String.join("\n", table.lines()));
  }

  private static void write(
      ClientOptions mesh, String path, Map<String, String> condition, String value) {
    long version = version(mesh.client().write("PUT", path, condition, content(value)));
    mesh.print(Console.MAPPER.createObjectNode().put("version", version), Long.toString(version));
  }

  private static Map<String, String> ifMatch(String version) {
    return Map.of("If-Match", "\"" + parseVersion(version) + "\"");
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

  private static ObjectNode json(String key, HttpResponse<byte[]> response) {
    ObjectNode json =
        Console.MAPPER.createObjectNode().put("key", key).put("version", version(response));
    response.headers().firstValue("Mesh-Expires").ifPresent(time -> json.put("expires", time));
    text(response.body())
        .ifPresentOrElse(
            text -> json.put("value", text),
            () -> json.put("valueBase64", Base64.getEncoder().encodeToString(response.body())));
    response.headers().firstValue("Mesh-Stale").ifPresent(stale -> json.put("stale", true));
    return json;
  }

  /** Returns the value as text; empty if it is not UTF-8. */
  private static Optional<String> text(byte[] value) {
    try {
      return Optional.of(
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(value)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  /** Reads the version from the {@code ETag} header of a response. */
  private static long version(HttpResponse<byte[]> response) {
    return parseVersion(response.headers().firstValue("ETag").orElse("").replace("\"", ""));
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
