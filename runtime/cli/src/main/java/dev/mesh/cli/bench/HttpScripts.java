package dev.mesh.cli.bench;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.mesh.cli.bench.load.HttpScript;
import dev.mesh.cli.client.Console;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The {@link HttpScript}s of the benchmarks. */
final class HttpScripts {
  /** How long a request asks a peer to wait for a task or a lock. */
  static final Duration WAIT = Duration.ofSeconds(30);

  private HttpScripts() {}

  /** Submits {@code echo} tasks, and checks that each one completes with its own payload. */
  static final class Tasks implements HttpScript {
    private final String kind;
    private final String target;
    private final int client;
    private final String padding;
    private long sent;
    private String payload = "";

    Tasks(String kind, int client, int payloadBytes, Duration wait) {
      this.kind = kind;
      this.target = "/v1/tasks?wait=" + wait.toSeconds() + "s";
      this.client = client;
      this.padding = "x".repeat(payloadBytes);
    }

    @Override
    public Request next() {
      payload = (client + "-" + sent++ + padding).substring(0, padding.length());
      String task = "{\"kind\":\"" + kind + "\",\"payload\":\"" + payload + "\"}";
      return new Request(HttpMethod.POST, target, task, 200);
    }

    @Override
    public boolean accept(byte[] body) throws IOException {
      if (!required(body, "status").equals("completed")) {
        throw new IOException("the task has not completed");
      }
      if (!field(body, "result").orElse("").equals(payload)) {
        throw new IOException("the result differs from the payload");
      }
      return true;
    }
  }

  /**
   * Starts a {@link BenchSaga}, asks its listener, and confirms or cancels it in turns. Checks the
   * reply, the end and the number of undos. After a failed request, it begins the next saga.
   */
  static final class Sagas implements HttpScript {
    private static final String WAITING = "wait=" + WAIT.toSeconds() + "s";

    private enum Phase {
      START,
      ASK,
      DECIDE,
      AWAIT
    }

    private final int client;
    private final String payload;
    private final String allSteps;
    private Phase sent = Phase.START;
    private Phase due = Phase.START;
    private long started;

    Sagas(int client, int payloadBytes, int steps) {
      this.client = client;
      this.payload = (client + "x".repeat(payloadBytes)).substring(0, payloadBytes);
      this.allSteps = Integer.toString(steps + 1);
    }

    private boolean cancels() {
      return started % 2 == 0;
    }

    @Override
    public Request next() {
      sent = due;
      due = Phase.START;
      if (sent == Phase.START) {
        started++;
      }
      String id = "saga-" + client + "-" + started;
      String task = "/v1/tasks/" + id;
      return switch (sent) {
        case START -> {
          String body =
              "{\"id\":\"%s\",\"kind\":\"%s\",\"payload\":\"%s\"}"
                  .formatted(id, BenchSaga.KIND.name(), payload);
          yield new Request(HttpMethod.POST, "/v1/tasks", body, 202);
        }
        case ASK ->
            new Request(
                HttpMethod.POST, task + "/signals/" + BenchSaga.ADD + "?id=1&" + WAITING, "", 200);
        case DECIDE ->
            cancels()
                ? new Request(HttpMethod.DELETE, task, "", 200)
                : new Request(HttpMethod.POST, task + "/signals/" + BenchSaga.CONFIRM, "", 200);
        case AWAIT -> new Request(HttpMethod.GET, task + "?" + WAITING, "", 200);
      };
    }

    @Override
    public boolean accept(byte[] body) throws IOException {
      due =
          switch (sent) {
            case START -> Phase.ASK;
            case ASK -> {
              expect(body, "reply", allSteps);
              yield Phase.DECIDE;
            }
            case DECIDE -> Phase.AWAIT;
            case AWAIT -> {
              expect(body, "status", cancels() ? "cancelled" : "completed");
              expect(body, "result", cancels() ? "" : payload);
              expect(body, "state", cancels() ? allSteps : "");
              yield Phase.START;
            }
          };
      return sent == Phase.AWAIT;
    }

    private static void expect(byte[] body, String name, String expected) throws IOException {
      String found = field(body, name).orElse("");
      if (!found.equals(expected)) {
        throw new IOException(
            "the %s is '%.40s' instead of '%.40s'".formatted(name, found, expected));
      }
    }
  }

  /** Writes values to the shared memory, and checks that their versions rise. */
  static final class Puts implements HttpScript {
    private final int client;
    private final String value;
    private long sent;
    private long version;

    Puts(int client, int payloadBytes) {
      this.client = client;
      this.value = "x".repeat(payloadBytes);
    }

    @Override
    public Request next() {
      String namespace = BenchMemoryCommand.namespace(client);
      String target = "/v1/memory/" + namespace + "/" + BenchMemoryCommand.key(sent++);
      return new Request(HttpMethod.PUT, target, value, 200);
    }

    @Override
    public boolean accept(byte[] body) throws IOException {
      version = above(version, body, "version");
      return true;
    }
  }

  /**
   * Opens a session, and then acquires and releases a lock again and again. Checks that the fencing
   * tokens rise. Repeats a request that has failed.
   */
  static final class Locks implements HttpScript {
    private static final String SESSION = "{\"timeout\":\"5m\"}";
    private static final long RENEW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private enum Step {
      OPEN,
      ACQUIRE,
      RELEASE,
      RENEW
    }

    private final String lock;
    private Step step = Step.OPEN;
    private String session = "";
    private long token;
    private long renewedAtNanos = System.nanoTime();

    Locks(String name) {
      lock = "/v1/locks/" + name;
    }

    @Override
    public Request next() {
      return switch (step) {
        case OPEN -> new Request(HttpMethod.POST, "/v1/sessions", SESSION, 201);
        case ACQUIRE -> {
          String claim = "{\"session\":\"" + session + "\",\"wait\":\"" + WAIT.toSeconds() + "s\"}";
          yield new Request(HttpMethod.POST, lock, claim, 200);
        }
        case RELEASE ->
            new Request(
                HttpMethod.DELETE, lock + "?session=" + session + "&token=" + token, "", 200);
        case RENEW -> new Request(HttpMethod.PUT, "/v1/sessions/" + session, "", 200);
      };
    }

    @Override
    public boolean accept(byte[] body) throws IOException {
      Step answered = step;
      step =
          switch (answered) {
            case OPEN, RENEW -> {
              session = required(body, "id");
              renewedAtNanos = System.nanoTime();
              yield Step.ACQUIRE;
            }
            case ACQUIRE -> {
              token = above(token, body, "token");
              yield Step.RELEASE;
            }
            case RELEASE ->
                System.nanoTime() - renewedAtNanos > RENEW_NANOS ? Step.RENEW : Step.ACQUIRE;
          };
      return answered == Step.RELEASE;
    }
  }

  /** Returns the number in a field, which must be greater than {@code last}. */
  private static long above(long last, byte[] body, String name) throws IOException {
    long number = Long.parseLong(required(body, name));
    if (number <= last) {
      throw new IOException("the %s %d follows %d".formatted(name, number, last));
    }
    return number;
  }

  private static String required(byte[] body, String name) throws IOException {
    return field(body, name).orElseThrow(() -> new IOException("'" + name + "' is missing"));
  }

  /** Reads a JSON object only up to a field, which costs much less than building a tree. */
  private static Optional<String> field(byte[] body, String name) throws IOException {
    try (JsonParser parser = Console.MAPPER.getFactory().createParser(body)) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        parser.nextToken();
        if (name.equals(parser.currentName())) {
          return Optional.of(parser.getText());
        }
        parser.skipChildren();
      }
      return Optional.empty();
    }
  }
}
