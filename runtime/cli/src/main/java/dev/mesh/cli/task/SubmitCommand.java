package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.DurationConverter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.cli.job.UnhandledKinds;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.persistence.Failures;
import dev.mesh.protocols.DurationText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh submit}: submits one task. */
@Command(
    name = "submit",
    mixinStandardHelpOptions = true,
    description = "Submit one task. Prints the task's id when a majority has stored it.")
public final class SubmitCommand implements Callable<Integer> {
  private static final Pattern LIMIT = Pattern.compile("([^=]+)=([0-9]{1,9})(?:/(.+))?");

  private static final Pattern AGREE = Pattern.compile("([0-9]{1,9})/([0-9]{1,9})");

  @Mixin private ClientOptions mesh;

  @Option(
      names = "--kind",
      required = true,
      description =
          "Kind of the task: echo, sleep, sha256, wordcount, exec, or a kind that your application"
              + " defines.")
  private String kind;

  @Option(
      names = "--payload",
      paramLabel = "TEXT|@FILE",
      description = "The input: a text, or the content of a file.")
  private String payload;

  @Option(
      names = "--id",
      description =
          "Id of the task. Submitting the same id again does not run the task twice. Default:"
              + " random.")
  private String id;

  @Option(
      names = "--capabilities",
      split = ",",
      paramLabel = "A,B",
      description =
          "Capabilities that the task asks for, such as gpu:required, ssd:preferred, or arm:3 (3 is"
              + " a weight).")
  private List<String> capabilities;

  @Option(
      names = "--placement",
      description = "How the mesh chooses a peer: auction (default), hash or capability.")
  private String placement;

  @Option(names = "--priority", description = "-100 to 100. Higher priorities run first.")
  private Integer priority;

  @Option(names = "--retries", description = "How often to retry after a failure, 0 to 100.")
  private Integer retries;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Fail an attempt that takes longer than this, like 30s.")
  private Duration timeout;

  @Option(
      names = "--backoff",
      paramLabel = "FIRST[..LONGEST]",
      description =
          "The pause before a retry: 1s..1m doubles it from 1s up to 1m, 5s keeps it at 5s.")
  private String backoff;

  @Option(
      names = "--not-before",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Time until the task may start, like 30s.")
  private Duration notBefore;

  @Option(
      names = "--deadline",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Time until the task expires, like 30s.")
  private Duration deadline;

  @Option(
      names = "--after",
      split = ",",
      paramLabel = "ID",
      description = "Start when these tasks have completed. Fail if any of them does not complete.")
  private List<String> after;

  @Option(
      names = "--after-any",
      split = ",",
      paramLabel = "ID",
      description = "Start when these tasks have ended, even if they have failed.")
  private List<String> afterAny;

  @Option(
      names = "--limit",
      paramLabel = "KEY=MAX[/DURATION]",
      description =
          "Share a limit with all tasks that name this KEY: github=10 lets 10 of them run at the"
              + " same time, github=10/1s lets 10 start in a second.")
  private String limit;

  @Option(
      names = "--group",
      description = "Add the task to this group. 'mesh group' can wait for all tasks of a group.")
  private String group;

  @Option(
      names = "--notify",
      paramLabel = "URL",
      description = "Call this URL when the task has ended. The peers must allow the URL's host.")
  private String notify;

  @Option(
      names = "--agree",
      paramLabel = "MATCHING/OF",
      description = "Verify the result: 2/3 runs the task at 3 peers, of which 2 must agree.")
  private String agree;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Wait this long for the task to end, and print it.")
  private Duration wait;

  @Override
  public Integer call() {
    if (wait != null) {
      return WaitForEnd.submitAndPrint(mesh, task(), wait);
    }
    MeshClient client = mesh.client();
    JsonNode answer = client.post("/v1/tasks", task());
    mesh.print(answer, answer.path("id").asText());
    if (TaskText.status(answer).equals("queued")) {
      warnIfUnhandled(client, answer.path("id").asText());
    }
    return ExitCode.DONE;
  }

  private void warnIfUnhandled(MeshClient client, String taskId) {
    try {
      new UnhandledKinds(mesh.console())
          .check(client.get("/v1/tasks?ids=" + Urls.encode(taskId)).path(0));
    } catch (ClientException e) {
      // The mesh has the task, so the command has succeeded.
    }
  }

  private ObjectNode task() {
    ObjectNode task = Console.MAPPER.createObjectNode();
    task.put("id", id == null ? UUID.randomUUID().toString() : id).put("kind", kind);
    if (payload != null && payload.startsWith("@")) {
      putContent(task, Path.of(payload.substring(1)));
    } else if (payload != null) {
      task.put("payload", payload);
    }
    if (capabilities != null) {
      capabilities.forEach(task.putArray("capabilities")::add);
    }
    if (placement != null) {
      task.put("placement", placement);
    }
    if (priority != null) {
      task.put("priority", priority);
    }
    putTiming(task);
    if (after != null) {
      after.forEach(task.putArray("after")::add);
    }
    if (afterAny != null) {
      afterAny.forEach(task.putArray("afterAny")::add);
    }
    if (group != null) {
      task.put("group", group);
    }
    if (notify != null) {
      task.put("notify", notify);
    }
    if (limit != null) {
      putLimit(task.putObject("limit"));
    }
    if (agree != null) {
      putAgreement(task.putObject("agree"));
    }
    return task;
  }

  private void putTiming(ObjectNode task) {
    if (retries != null) {
      task.put("retries", retries);
    }
    if (notBefore != null) {
      task.put("notBefore", notBefore.toString());
    }
    if (deadline != null) {
      task.put("deadline", deadline.toString());
    }
    if (timeout != null) {
      task.put("timeout", timeout.toString());
    }
    if (backoff != null) {
      List<String> pauses = List.of(backoff.split("\\.\\.", 2));
      if (pauses.stream().map(DurationText::parse).anyMatch(Optional::isEmpty)) {
        throw CliException.wrongUsage("--backoff %s is not like 1s..1m or 5s".formatted(backoff));
      }
      task.putObject("backoff")
          .put("first", pauses.get(0))
          .put("longest", pauses.get(pauses.size() - 1));
    }
  }

  private void putAgreement(ObjectNode json) {
    Matcher parts = AGREE.matcher(agree);
    if (!parts.matches()) {
      throw CliException.wrongUsage("--agree %s is not like 2/3".formatted(agree));
    }
    json.put("matching", Integer.parseInt(parts.group(1)))
        .put("of", Integer.parseInt(parts.group(2)));
  }

  private void putLimit(ObjectNode json) {
    Matcher parts = LIMIT.matcher(limit);
    if (!parts.matches()) {
      throw CliException.wrongUsage(
          "--limit %s is not like github=10 or github=10/1s".formatted(limit));
    }
    json.put("key", parts.group(1)).put("max", Integer.parseInt(parts.group(2)));
    if (parts.group(3) != null) {
      json.put("per", parts.group(3));
    }
  }

  private static void putContent(ObjectNode task, Path file) {
    byte[] content;
    try {
      content = Files.readAllBytes(file);
    } catch (IOException e) {
      throw CliException.wrongUsage(
          "cannot read --payload @%s: %s".formatted(file, Failures.describe(e)));
    }
    try {
      task.put(
          "payload",
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(content)).toString());
    } catch (CharacterCodingException e) {
      task.put("payloadBase64", Base64.getEncoder().encodeToString(content));
    }
  }
}
