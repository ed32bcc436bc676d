package dev.mesh.protocols.tasks.belongings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.ledger.Changes;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepCommand.Store;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.turns.Ledgers.Ledger;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Keeps a {@link Life} for each task. The log tells only which changes were accepted, and in which
 * order; their effects follow from the manual. {@link Views} compares the ledgers with this model.
 */
final class Oracle {
  private final Stage stage;
  final Map<String, Life> lives = new TreeMap<>();

  /** The tasks that have changed since {@link Views} has looked. */
  final Set<String> changed = new TreeSet<>();

  /** The preview of each repair, and the repairs that were done, by {@link Repair#by}. */
  final Map<String, RepairPlan> plans = new HashMap<>();

  final Set<String> repairs = new HashSet<>();

  /** The requests that have reached a task. */
  final Set<String> delivered = new HashSet<>();

  /** By ledger, the changes of retentions that still count. */
  private final Map<Integer, List<KindRetention>> retentions = new TreeMap<>();

  /** The payloads and tags with which a ledger may start a child or a clean-up. */
  private final Set<Map.Entry<Bytes, Map<String, String>>> announced = new HashSet<>();

  /** The notes that the present entry must leave, by task. */
  private final Map<Life, String> notes = new LinkedHashMap<>();

  Oracle(Stage stage) {
    this.stage = stage;
  }

  void follow(Ledger ledger, Bytes entry, Bytes verdicts) {
    int[] count = {0};
    InvocationHandler handler =
        (proxy, method, fields) -> {
          if (method.getName().equals("apply")) {
            return Function.class.getMethod("apply", Object.class).invoke(fields[1], proxy);
          } else if (method.getReturnType() != Verdict.class) {
            return null;
          }
          Verdict verdict = LedgerEntry.verdict(verdicts, count[0]++);
          stage.log(
              () ->
                  "%d %s %s %.900s"
                      .formatted(
                          ledger.id.number(), verdict, method.getName(), Arrays.toString(fields)));
          stage.meetIf(verdict == Verdict.DONE, method.getName());
          follow(ledger, method.getName(), fields, verdict);
          return verdict;
        };
    LedgerEntry.apply(
        entry,
        (Changes)
            Proxy.newProxyInstance(
                Changes.class.getClassLoader(), new Class<?>[] {Changes.class}, handler));
    notes.forEach(
        (life, by) ->
            assertTrue(
                !life.equals(lives.get(life.id))
                    || stage.ledgers.find(life.id).orElseThrow().tries().notes().stream()
                        .anyMatch(it -> it.isRepair() && it.text().endsWith(by)),
                () -> life.id + " has no note of " + by));
    notes.clear();
    ledger.state.forEachTask(it -> see(it.record()));
  }

  private void follow(Ledger ledger, String change, Object[] fields, Verdict verdict) {
    if (change.equals("setRetention")) {
      set(ledger, (KindRetention) fields[0]);
    }
    if (fields == null || !(fields[0] instanceof String id)) {
      return;
    }
    changed.add(id);
    if (change.equals("signalOrStart")) {
      signalOrStart(id, (TaskContent) fields[1], ((Step) fields[2]).result(), verdict);
    } else if (verdict == Verdict.DONE) {
      Life life = lives.get(id);
      switch (change) {
        case "submit" -> {
          forget(id);
          start(id, (TaskContent) fields[1]);
        }
        case "queueSignal" ->
            assertTrue(queue(life, ((Step) fields[1]).result()), "a request counts twice");
        case "record" ->
            ((List<?>) fields[2]).forEach(it -> carryOut(life, (long) fields[1], (StepCommand) it));
        case "continueAsNew" -> life.continueAsNew((long) fields[1], (Continuation) fields[2]);
        case "end" -> end(life, (long) fields[1], (End) fields[2]);
        case "cancelFailed" ->
            end(life, 0, new End(Status.CANCELLED, Bytes.EMPTY, 0, ledger.state.stamp().wall()));
        case "reopen" -> life.end = Optional.empty();
        case "repair" -> repair(id, (Repair) fields[1]);
        case "dropFailed" -> forget(id);
        case "dropArchived" -> {
          checkMayGo(life);
          life.isDropped = true;
        }
        default -> {}
      }
    }
  }

  // ---- starts and ends

  private Life start(String id, TaskContent content) {
    Life life = new Life(id, content.readKind(), content.readTags().all(), content.payload());
    lives.put(id, life);
    changed.add(id);
    return life;
  }

  /** Notes an open or failed task, which may be a new child or clean-up. */
  private void see(TaskRecord task) {
    Life life = lives.get(task.id());
    if (life == null || (task.isOpen() && !life.isOpen())) {
      forget(task.id());
      life = start(task.id(), task.content());
      assertTrue(
          task.steps().has("call:") || announced.contains(Map.entry(life.payload, life.tags)),
          () -> task.id() + " has the wrong payload or tags");
      stage.meetIf(task.steps().has("cancel:") && task.largeBytes() > 0, "large clean-up");
      life.entries.putAll(Life.entriesOf(task.steps().finished()));
      life.state = task.steps().find("state:").map(Step::result);
      for (Step step : task.steps().finished()) {
        if (step.isSignal()) {
          queue(life, step.result());
        }
      }
    }
    life.token = task.award().map(TaskRecord.Award::token).orElse(0L);
  }

  private void end(Life life, long token, End end) {
    assertTrue(token == 0 || token > life.stoppedToken, "a stopped run ends its task");
    // A stand-in ends as its child has, whatever the change says.
    life.end =
        life.kind.equals("keyed-child")
            ? stage.ledgers.find(life.id).flatMap(TaskRecord::end).or(() -> Optional.of(end))
            : Optional.of(end);
    if (life.is(Status.COMPLETED)) {
      life.keepOnly("", token);
    }
    announced.add(Map.entry(life.payload, Map.copyOf(life.tags)));
    life.endAppliedAt = stage.ledgers.now;
    life.hasOwnRetention =
        !life.is(Status.FAILED) && retentions(stage.ledgers.of(life.id)).containsKey(life.kind);
    life.retention =
        life.is(Status.FAILED) ? stage.settings.failedRetentionMillis() : retentionOf(life);
    Stream.of("large values would have", "17 tags")
        .filter(end.output().asUtf8()::contains)
        .forEach(stage.met::add);
  }

  private void carryOut(Life life, long token, StepCommand command) {
    assertTrue(token > life.stoppedToken, "a stopped run adds to the history");
    String name = command.name();
    String last = name.substring(name.lastIndexOf(':') + 1);
    Bytes value = command instanceof Store it ? it.value() : Bytes.EMPTY;
    if (name.startsWith("note:chunk:")) {
      stage.meetIf(!life.emit(new Life.Chunk(last, token, value)), "repeated chunk");
    } else if (name.startsWith("note:tag:")) {
      life.tags.put(last, value.asUtf8());
    } else if (name.equals("state:")) {
      life.state = Optional.of(value);
    } else if (!command.isNote() && !life.entries.containsKey(command.entry())) {
      life.entries.put(command.entry(), name.startsWith("reply:") ? Bytes.EMPTY : value);
      life.keepOnly(Life.callOf(command.entry()), name.startsWith("retry:") ? 0 : token);
      if (name.startsWith("reply:")) {
        life.replies.add(value.asUtf8());
      } else if (command instanceof StepCommand.StartChild it) {
        Map<String, String> tags = new HashMap<>(life.tags);
        tags.putAll(stage.scriptOf(it.content()).tags());
        stage.meetIf(tags.size() > 16, "child with too many tags");
        announced.add(Map.entry(it.content().payload(), tags));
      }
    }
  }

  // ---- requests

  private boolean queue(Life life, Bytes signal) {
    delivered.add(stage.textOf(signal));
    return life.requests.add(stage.textOf(signal)) && life.signals.add(signal);
  }

  private void signalOrStart(String id, TaskContent content, Bytes signal, Verdict verdict) {
    Life old = lives.get(id);
    if (verdict == Verdict.DONE) {
      Life life = start(id, content);
      if (old != null && !old.isDropped) {
        assertFalse(
            old.isOpen() || old.is(Status.FAILED), "a signal replaces an open or failed task");
        life.follow(old);
        stage.met.add("start after an end");
      }
      delete(id + ":cleanup");
      assertTrue(queue(life, signal), "a repeated request starts a task");
    } else if (verdict == Verdict.EXISTS) {
      boolean isNew = queue(old, signal);
      assertTrue(
          !isNew || (old.isOpen() && old.kind.equals(content.readKind())),
          "the wrong task gets a request");
      stage.meetIf(!old.isOpen(), "repeated start after an end");
    } else if (verdict == Verdict.STALE) {
      assertFalse(
          old != null && old.isOpen() && old.kind.equals(content.readKind()),
          "an open task refuses a request");
    }
  }

  // ---- repairs

  private void repair(String id, Repair repair) {
    assertTrue(repairs.add(repair.by()), "a repair is done twice");
    Life life = lives.get(id);
    stage.met.add(
        repair.action()
            + " "
            + (life == null ? "GONE" : life.end.map(it -> it.status().name()).orElse("OPEN")));
    switch (repair.action()) {
      case DELETE -> {
        delete(id);
        delete(id + ":cleanup");
      }
      case DROP_SIGNAL -> {
        assertFalse(
            life.entries.containsKey("taken:" + repair.entry()), "a taken signal is dropped");
        life.signals.remove(life.indexOf(repair.entry()));
        life.stoppedToken = life.token;
        notes.put(life, repair.by());
      }
      case COPY -> {
        forget(repair.copy());
        lives.put(repair.copy(), life.copy(repair.copy()));
        rerun(lives.get(repair.copy()), repair);
      }
      case RERUN -> {
        if (!life.isOpen() && !life.is(Status.FAILED)) {
          delete(id + ":cleanup");
        }
        rerun(life, repair);
      }
    }
  }

  private void rerun(Life life, Repair repair) {
    List<String> again = life.cut(repair.entry());
    if (repair.check() != 0) {
      assertEquals(again, plans.get(repair.by()).again(), "the preview");
    }
    life.end = Optional.empty();
    life.isDropped = false;
    life.stoppedToken = life.token;
    notes.put(life, repair.by());
    changed.add(life.id);
  }

  private void delete(String id) {
    Life life = lives.remove(id);
    assertFalse(life != null && life.isOpen(), () -> id + " is deleted while open");
  }

  // ---- retention

  /** Notes that the ledger no longer has a task. */
  void forget(String id) {
    Optional.ofNullable(lives.remove(id)).ifPresent(this::checkMayGo);
  }

  private void checkMayGo(Life life) {
    assertFalse(life.isOpen(), () -> life.id + " is lost");
    boolean isEarly = stage.ledgers.now < life.end.orElseThrow().at() + life.retention;
    assertTrue(!isEarly || stage.isTight, () -> life.id + " goes before its retention is over");
    stage.meetIf(life.hasOwnRetention, isEarly ? "kept task gives way" : "own retention is over");
  }

  private void set(Ledger ledger, KindRetention next) {
    List<KindRetention> all =
        retentions.computeIfAbsent(ledger.id.number(), any -> new ArrayList<>());
    all.removeIf(
        it ->
            it.kind().equals(next.kind())
                && (it.source() == Source.OPERATOR) == (next.source() == Source.OPERATOR));
    if (next.millis() > 0) {
      all.add(next);
    }
    lives.values().stream()
        .filter(it -> it.hasOwnRetention && ledger.id.keeps(it.id))
        .forEach(it -> it.retention = Math.min(it.retention, retentionOf(it)));
  }

  /** Gives each new ledger the retentions of all old ones. */
  void restored() {
    List<KindRetention> all = retentions.values().stream().flatMap(List::stream).toList();
    retentions.clear();
    stage.ledgers.all.forEach(ledger -> all.forEach(it -> set(ledger, it)));
    changed.addAll(lives.keySet());
  }

  Map<String, KindRetention> retentions(Ledger ledger) {
    Map<String, KindRetention> all = new TreeMap<>();
    retentions
        .getOrDefault(ledger.id.number(), List.of())
        .forEach(
            it ->
                all.merge(
                    it.kind(), it, (one, other) -> one.source() == Source.OPERATOR ? one : other));
    return all;
  }

  long retentionOf(Life life) {
    KindRetention own = retentions(stage.ledgers.of(life.id)).get(life.kind);
    long usual = stage.settings.retentionMillis();
    return own == null ? usual : Math.max(own.millis(), own.source() == Source.TYPED ? usual : 0);
  }
}
