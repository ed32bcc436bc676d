package dev.mesh.multijvm.judge.world;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All that the world knows of one play. At a peer, its users hold its monitor. */
public final class Log {
  /** A request to the partner. {@code undone} is missing unless it is a release. */
  public record Order(
      int time, Run run, String address, String key, String tenant, JsonNode undone) {
    public boolean isRelease() {
      return undone.isObject();
    }

    /** Returns the address of the call that is booked or released. */
    public String item() {
      return isRelease() ? undone.path("at").asText() : address;
    }
  }

  /** An order that the partner has carried out. */
  public record Effect(int time, Order order) {}

  /** A signal that the mesh has accepted from a caller. */
  public record Letter(int time, String task, String signal, String value, Event way) {}

  public record Terminated(int time, Stage.Termination plan) {}

  /** Begins the id of each task and key of the play. */
  public final String play;

  public final Node program;
  public final boolean isInKit;
  public final Map<String, Run> runs = new LinkedHashMap<>();
  public final List<Order> orders = new ArrayList<>();
  public final List<Effect> effects = new ArrayList<>();
  public final List<Letter> letters = new ArrayList<>();
  public final Map<String, Terminated> terminated = new HashMap<>();
  public final List<Stage.Rerun> reruns = new ArrayList<>();
  public final Map<String, Stage.View> views = new LinkedHashMap<>();
  public final List<Stage.View> stuck = new ArrayList<>();
  public final Map<String, String> keyStates = new HashMap<>();
  public final Map<Letter, String> replies = new LinkedHashMap<>();

  /** The views of tasks that have waited for a fix, and when each was first seen. */
  public final Map<Stage.View, Integer> waits = new LinkedHashMap<>();

  /** The children that were seen unfinished after their parents had signalled them. */
  public final Set<String> toldInTime = new HashSet<>();

  /** The tasks that only keep the past of a rerun readable. */
  final Set<String> archives = new HashSet<>();

  /** The time at which each event has first happened. */
  private final Map<Event, Integer> events = new EnumMap<>(Event.class);

  private final Map<String, Breach> breaches = new LinkedHashMap<>();
  private final Set<String> deletedFrames = new HashSet<>();
  private final Map<String, Node> nodes = new HashMap<>();
  private final Map<String, Run> lastRuns = new LinkedHashMap<>();
  private final List<Object> lines = new ArrayList<>();

  /** Whether a kept run can be the latest one, although a dry replay has begun after it. */
  private final boolean mayGoOnAfterDryReplay;

  Log(String play, Node program, boolean isInKit) {
    mayGoOnAfterDryReplay =
        isInKit && program.has(Option.KEEP_ALIVE) && program.text(Option.KIT).equals("checks");
    this.play = play;
    this.isInKit = isInKit;
    this.program = program;
    program.tree().forEach(it -> nodes.put(it.name(), it));
  }

  /** Adds a line, and returns its time. */
  synchronized int write(Object line) {
    lines.add(line);
    return lines.size();
  }

  synchronized int now() {
    return lines.size();
  }

  synchronized <T> T locked(Supplier<T> work) {
    return work.get();
  }

  /** Takes a note of an interpreter. */
  public synchronized void note(JsonNode note) {
    String type = note.path("note").asText();
    String at = note.path("at").asText();
    String value = note.path("value").asText();
    String signal = note.path("signal").asText();
    int time = write("  " + type + " " + at + " " + value);
    Run run = runs.computeIfAbsent(note.path("run").asText(), any -> new Run(time, note));
    switch (type) {
      case "begin" -> lastRuns.put(at, run);
      case "enter" -> run.entries.put(at, new Run.Entry(time, at, node(at), value, signal));
      case "told" -> run.told.putIfAbsent(at, new Run.Told(time, at, node(at), value));
      case "heard" -> run.heard.add(new Run.Heard(time, signal, value, note.path("by").asText()));
      case "answered" -> run.answers.put(note.path("to").asText(), value);
      default -> throw new IllegalArgumentException("unknown note: " + note);
    }
    if (mayGoOnAfterDryReplay && run.told.size() > lastRuns.get(run.frame).told.size()) {
      lastRuns.put(run.frame, run);
    }
  }

  public synchronized void happen(Event event) {
    events.putIfAbsent(event, write(event));
  }

  /** Tells whether a time lies before all of these events, which need not have happened. */
  public synchronized boolean isBefore(int time, Event... later) {
    return Stream.of(later).allMatch(it -> time < events.getOrDefault(it, Integer.MAX_VALUE));
  }

  /** Forgets the runs and the signals of a deleted task. Its effects stay. */
  synchronized void forget(String task) {
    write("DELETED " + task);
    runs.values().stream()
        .filter(it -> it.task.equals(task))
        .forEach(it -> deletedFrames.add(it.frame));
    runs.values().removeIf(it -> it.task.equals(task));
    lastRuns.values().removeIf(it -> it.task.equals(task));
    orders.removeIf(it -> it.run().task.equals(task));
    letters.removeIf(it -> it.task().equals(task));
  }

  /** Tells whether a worker may have lost a run. */
  public synchronized boolean isRough() {
    return events.containsKey(Event.KILL) || events.containsKey(Event.FREEZE);
  }

  /** Returns the words of the program, of its events and reruns, and the dialects of runs. */
  public synchronized Set<String> words() {
    Set<String> words = program.words();
    events.keySet().forEach(it -> words.add(it.word()));
    runs.values().forEach(it -> words.add(it.dialect.word()));
    reruns.forEach(any -> words.add("rerun"));
    terminated.keySet().forEach(any -> words.add("terminated"));
    return words;
  }

  public Node node(String address) {
    int start = address.lastIndexOf('/') + 1;
    int id = address.indexOf('i', start);
    return nodes.get(address.substring(start, id < 0 ? address.length() : id));
  }

  /** Tells whether the mesh means this address by the name of a call, such as {@code n7~i2}. */
  public static boolean isNamed(String address, String call) {
    return address.endsWith("/" + call.replaceAll("child:|\\W", ""));
  }

  /** Returns the latest run of each frame, the oldest frame first. */
  public synchronized List<Run> lastRuns() {
    return List.copyOf(lastRuns.values());
  }

  public synchronized Optional<Run> lastRun(String frame) {
    return Optional.ofNullable(lastRuns.get(frame));
  }

  /** Tells whether a later frame has taken over from this run. */
  public synchronized boolean hasContinued(Run run) {
    return run.entriesOf(Call.CONTINUE_AS_NEW).stream()
        .anyMatch(it -> lastRuns.containsKey(it.address()));
  }

  /** Tells whether a retry has started a new task for this frame or for one above it. */
  public synchronized boolean isRestarted(String frame) {
    if (deletedFrames.stream().anyMatch(it -> (frame + "/").startsWith(it + "/"))) {
      return true;
    }
    return (program.has(Option.RETRIED) || !stuck.isEmpty())
        && runs.values().stream()
            .anyMatch(it ->
                (frame + "/").startsWith(it.frame + "/")
                    && !lastRuns.get(it.frame).task.equals(it.task));
  }

  /** Returns the views of all tasks that have had an id, the oldest first. */
  public synchronized List<Stage.View> viewsOf(String task) {
    String earlier = task + ":earlier.";
    return Stream.concat(
            views.values().stream()
                .filter(it -> it.id().matches(Pattern.quote(earlier) + "\\d+"))
                .sorted(Comparator.comparing(it -> Long.valueOf(it.id().replace(earlier, "")))),
            Stream.ofNullable(views.get(task)))
        .toList();
  }

  /** Tells whether the operator has terminated this frame's task, or one above it. */
  public synchronized boolean isWrittenOff(String frame) {
    return lastRuns.values().stream()
        .anyMatch(
            it -> terminated.containsKey(it.task) && (frame + "/").startsWith(it.frame + "/"));
  }

  /** Records a breach unless a rule holds. Keeps the first breach of each sign. */
  public synchronized void require(boolean holds, String sign, Object detail) {
    if (!holds) {
      breaches.putIfAbsent(sign, new Breach(sign, detail.toString()));
    }
  }

  public synchronized List<Breach> breaches() {
    return List.copyOf(breaches.values());
  }

  @Override
  public synchronized String toString() {
    return Stream.concat(
            lines.stream().skip(Math.max(0, lines.size() - 300)), views.values().stream())
        .map(Object::toString)
        .collect(Collectors.joining("\n"));
  }
}
