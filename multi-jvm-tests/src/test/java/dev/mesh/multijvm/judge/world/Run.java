package dev.mesh.multijvm.judge.world;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.programs.Policy;
import dev.mesh.multijvm.judge.programs.Trait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The notes of one run of a handler. Their times are positions in the {@link Log}. */
public final class Run {
  /** The handler has come to a call. {@code signal} is the name that the call would wait for. */
  public record Entry(int time, String address, Node node, String tenant, String signal) {
    /** Returns the address of a node that has the same id as this call. */
    public String addressOf(Node inner) {
      return address.replaceFirst("n\\d+(?=[^/]*$)", inner.name());
    }
  }

  /** A call has ended. The outcome of a failed call begins with an exclamation mark. */
  public record Told(int time, String address, Node node, String outcome) {
    public boolean isFailure() {
      return outcome.startsWith("!");
    }
  }

  public record Heard(int time, String signal, String value, String sender) {}

  public final int time;
  public final String task;
  public final String frame;
  public final Dialect dialect;
  public final Policy policy;
  private final List<String> code;
  public final Map<String, Entry> entries = new LinkedHashMap<>();
  public final Map<String, Told> told = new LinkedHashMap<>();
  public final List<Heard> heard = new ArrayList<>();

  /** The answer to each request, by the request's value. */
  public final Map<String, String> answers = new HashMap<>();

  Run(int time, JsonNode note) {
    this.time = time;
    task = note.path("task").asText();
    frame = note.path("at").asText();
    dialect = Dialect.valueOf(note.path("kind").asText().split("-", 3)[1].toUpperCase(Locale.ROOT));
    policy = Policy.ofKind(note.path("kind").asText());
    code = Json.texts(note.path("code"));
  }

  public boolean has(Trait trait) {
    return code.contains(trait.word());
  }

  /** Returns the outcome of a call, or an empty text. That of the frame is the handler's own. */
  public String outcome(String address) {
    return told.containsKey(address) ? told.get(address).outcome() : "";
  }

  /** A step returns its address, and a child that of its last frame. */
  public boolean hasResult(String address) {
    return (outcome(address) + "/").startsWith(address + "/");
  }

  public List<Entry> entriesOf(Call... calls) {
    return entries.values().stream().filter(it -> it.node().is(calls)).toList();
  }

  public boolean isOpen(Entry entry) {
    return !told.containsKey(entry.address());
  }

  /** Returns the time at which an unwind has ended. One during another ends with that one. */
  public int endOfUnwind(Entry unwind) {
    return told.values().stream()
        .filter(it -> it.node().is(Call.UNWIND) && it.time() > unwind.time())
        .mapToInt(Told::time)
        .findFirst()
        .orElse(Integer.MAX_VALUE);
  }

  /** Tells whether the handler has ended, or an undo has begun. */
  public boolean isEnding() {
    return told.containsKey(frame)
        || entries.values().stream().anyMatch(it -> it.node().isIn(Place.UNDO));
  }

  public boolean hasUndo(Node node) {
    return node.has(Block.UNDO) && (has(Trait.NEW) || !node.has(Option.ADDED));
  }

  /** Tells whether the listener of an entry is open at a time. */
  public boolean listens(Entry listener, int when) {
    return listener.time() < when
        && (has(Trait.NEW) || !listener.node().has(Option.ADDED))
        && (listener.node().has(Option.STAYS_OPEN)
            || isOpen(listener)
            || told.get(listener.address()).time() > when);
  }
}
