package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Trait;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.RetryAfter;
import dev.mesh.task.steps.StepStopped;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** The payload of one run, and that run's notes to the world. */
final class Frame {
  /** The failure that steps name in {@code doNotRetry}. */
  static final class Declined extends Exception {
    private static final long serialVersionUID = 1;

    Declined() {
      super("drawn declined");
    }
  }

  /** A value that no declared type can hold. */
  record Unfit(String at) {}

  final JsonNode json;
  final String at;
  private final List<String> code;
  private final Outside outside;
  private final String run = UUID.randomUUID().toString();

  Frame(JsonNode json, Outside outside) {
    this.json = json;
    this.outside = outside;
    at = json.get("at").asText();
    code = outside.codeOf(setup("play").asText());
  }

  JsonNode setup(String name) {
    return json.get("setup").get(name);
  }

  String dialectOf(Node child) {
    return setup("dialects").path(child.number(Option.DIALECT, -1)).asText(Dialect.JAVA.word());
  }

  Duration ticks(int ticks) {
    return Duration.ofMillis(ticks * setup("tick").asLong());
  }

  boolean lacks(Node node) {
    return node.has(code.contains(Trait.NEW.word()) ? Option.REMOVED : Option.ADDED);
  }

  boolean hasBug(Node node, Bug bug) {
    return node.hasBug(bug) && code.contains(Trait.BAD.word());
  }

  void throwIf(Node node, Bug bug, String address) {
    if (hasBug(node, bug)) {
      throw new NullPointerException("drawn typo at " + address);
    }
  }

  String address(Node node, Scope scope) {
    return at + "/" + scope.label(node);
  }

  /** Returns a task id or a key that no other call has. */
  String idOf(String address) {
    return setup("play").asText() + address.replace("/", "");
  }

  ObjectNode payload(String address, Node node) {
    ObjectNode payload = Json.of("at", address, "key", json.get("key"), "setup", json.get("setup"));
    return node.has(Block.BODY) ? payload.set("body", node.json().get("body")) : payload;
  }

  private ObjectNode line(String address, String value, Object... more) {
    return Json.of(more)
        .put("run", run)
        .put("at", address)
        .put("value", value)
        .set("play", setup("play"));
  }

  void note(String type, String address, String value, Object... more) {
    outside.note(line(address, value, more).put("note", type));
  }

  void begin(String task, String kind) {
    note("begin", at, "", "task", task, "kind", kind, "code", code);
  }

  /** Notes that the handler has come to a call, and returns the call's address. */
  String enter(Node node, Scope scope) {
    note("enter", address(node, scope), Kinds.TENANT.get(), "signal", scope.signalOf(node));
    return address(node, scope);
  }

  void tell(String address, Callable<?> call) throws Exception {
    try {
      note("told", address, Objects.toString(call.call(), "ok").strip());
    } catch (CancellationException runIsOver) {
      throw runIsOver;
    } catch (Exception e) {
      note("told", address, "!" + describe(e));
      throw e;
    }
  }

  private static String describe(Exception e) {
    if (e instanceof Cancelled) {
      return "cancelled";
    }
    boolean isDocumented =
        Stream.of(
                StepStopped.class,
                OutcomeUnknown.class,
                TimeoutException.class,
                TasksException.class)
            .anyMatch(it -> it.isInstance(e));
    return isDocumented || e.toString().contains("drawn") ? "failed" : "?" + e;
  }

  void order(String address, String key, JsonNode undone, boolean isDeaf) throws Exception {
    String tenant = Kinds.TENANT.get();
    String answer = outside.order(line(address, tenant, "key", key, "undone", undone), isDeaf);
    Kinds.TENANT.set(tenant); // the kit may have run other tasks on this thread
    switch (answer) {
      case "ok" -> {}
      case "refused" -> throw new PermanentFailure("drawn refused");
      case "declined" -> throw new Declined();
      case "later" -> throw new RetryAfter("drawn later", ticks(2));
      case "interrupt" -> throw new InterruptedException("drawn interrupt");
      default -> throw new IOException("drawn " + answer + " at " + address);
    }
  }
}
