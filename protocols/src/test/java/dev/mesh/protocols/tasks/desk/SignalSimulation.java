package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.SetAside;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Posted.Fate;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * One seed of senders and an exact handler under one task id, with all ends, repairs and restores.
 *
 * <p>The oracle knows only what senders and runs have done. Each acknowledged signal is in exactly
 * one of its lists. A run must get the head of {@link #queue} with its value and its headers, and
 * the view of each task must count all signals that no run has taken.
 */
public final class SignalSimulation {
  private static final int MOVES = 120;
  private static final int BURST = 90;

  /** A signal, whose id is also its user. */
  private record Sent(String name, String id, String value, boolean starts) {}

  private final SeededRandom random;
  private final EndingMesh mesh;
  private final MailDesk task;
  private final List<Sent> queue = new ArrayList<>();
  private final List<Sent> aside = new ArrayList<>();

  /** The signals that were taken since the last fresh start, which a rerun gets again. */
  private final List<Sent> taken = new ArrayList<>();

  /** The signals in the order of their latest deliveries. */
  private final List<Sent> delivered = new ArrayList<>();

  /** The signals with which the task has begun, until it has used one of them for good. */
  private List<Sent> first = List.of();

  private boolean exists;
  private int ids;
  private int highestLevel = Build.LATEST_LEVEL;

  /** Whether the task has had a second signal that may start a task. */
  private boolean knowsNextTask;

  /**
   * @param drawn gets the class of each call, change and answer, and each verdict
   */
  public SignalSimulation(long seed, Consumer<Object> drawn) {
    random = new SeededRandom(seed);
    mesh = new EndingMesh(1 + random.below(2), drawn);
    task = new MailDesk("t", "exact", mesh::call);
  }

  /** Runs a seed at a feature level, and returns the log of each ledger. */
  public static List<LedgerLog> logsOf(long seed, int level) {
    SignalSimulation simulation = new SignalSimulation(seed, drawn -> {});
    simulation.highestLevel = level;
    simulation.run();
    return simulation.mesh.logs;
  }

  /** Runs the seed, and returns a hash of its last task. */
  public long run() {
    int upgrade = random.chance(30) ? random.below(MOVES) : 0;
    for (int move = 0; move < MOVES; move++) {
      mesh.level = move < upgrade ? Build.LEVEL_4 : highestLevel;
      if (exists) {
        move();
      } else {
        start();
      }
      if (exists) {
        checkUnread(task.id, queue);
      }
    }
    return task.view(task.id).toBytes().hashCode();
  }

  private void move() {
    int draw = random.below(100);
    if (draw < 3) {
      mesh.restore(1 + random.below(3));
    } else if (draw < 7) {
      mesh.restart();
    } else if (draw < 10) {
      rerun();
    } else if (draw < 18) {
      repairSignal();
    } else if (task.view(task.id).isFailedOrStuck()) {
      assertEquals(Fate.TOO_LATE, post(new Sent("a", "late", "", false)));
      task.call(it -> new Call.Retry(it, task.id));
    } else if (draw < 21) {
      stop();
    } else if (draw < 27) {
      repeat();
    } else if (draw < 45 && queue.size() + taken.size() < 2 * BURST) {
      send(random.chance(30) ? BURST : 1 + random.below(3));
    } else {
      work();
    }
  }

  // ---- senders

  private Fate post(Sent signal) {
    return assertInstanceOf(
            Answer.Posted.class,
            task.post(signal.name(), signal.id(), signal.value(), signal.starts()))
        .fate();
  }

  private void start() {
    deliver(new Sent("a", "i" + ++ids, "", true));
    exists = true;
    first = List.copyOf(queue);
    task.suspend(task.run(), "signal:a", StepCommand.Store.EXACT);
  }

  private void send(int count) {
    boolean starts = random.chance(75);
    int others = random.pick(List.of(0, 0, 3, 40));
    for (int i = 0; i < count; i++) {
      String id = (!starts && random.chance(30) ? "~" : "i") + ++ids;
      deliver(
          new Sent(
              random.chance(others) ? "b" : "a",
              id,
              random.chance(3) ? upload(id) : "" + random.below(3),
              starts));
    }
  }

  private String upload(String text) {
    Bytes content = Bytes.utf8(text);
    LargeValue value = LargeValue.of(content);
    task.call(it -> new ContentCall.PutPiece(it, task.id, "exact", value.piece(content, 0)));
    return value.reference().asUtf8();
  }

  private void deliver(Sent signal) {
    assertEquals(Fate.STORED, post(signal));
    queue.add(signal);
    delivered.add(signal);
    knowsNextTask |= exists && signal.starts();
  }

  private void repeat() {
    if (!delivered.isEmpty()) {
      Sent signal = random.pick(delivered);
      LargeValue.referredBy(Bytes.utf8(signal.value())).ifPresent(any -> upload(signal.id()));
      assertEquals(signal.id().startsWith("~") ? Fate.STORED : Fate.REPEAT, post(signal));
    }
  }

  // ---- the handler

  private static boolean isMarked(History history, String signal, String... marks) {
    return Stream.of(marks).anyMatch(it -> history.has(it + signal));
  }

  /** Returns the signals that a run can take, oldest first. */
  private static List<String> waiting(History history) {
    return history.entries().stream()
        .filter(it -> it.isSignal() && !isMarked(history, it.name(), "taken:", "heard:", "aside:"))
        .map(HistoryEntry::name)
        .toList();
  }

  private void work() {
    Run run = task.run();
    assertEquals(
        queue.stream().map(Sent::name).distinct().toList(),
        waiting(run.history()).stream().map(EntryNames::signalOf).distinct().toList());
    for (int reports = random.below(3); reports > 0; reports--) {
      if (random.chance(20)) {
        send(1 + random.below(3));
      }
      boolean goesOn = random.chance(15) ? takeBesideStep(run) : take(run);
      run = goesOn ? task.read(run.award()) : task.run();
    }
    int draw = random.below(100);
    if (draw < 40) {
      continueAsNew(run);
    } else if (draw < 75) {
      complete(run);
    } else if (draw < 82) {
      task.report(run, Outcome.PERMANENT_FAILURE, StepCommand.Store.EXACT);
    } else {
      String timer = "timer:t" + ++ids;
      task.suspend(
          run,
          timer,
          StepCommand.Store.EXACT,
          new StepCommand.StartTimer(timer, 1, ""),
          store("work", "1"));
      mesh.pass(1);
    }
  }

  /** Starts a step, and may take signals while it works. Only its start may stop the run. */
  private boolean takeBesideStep(Run run) {
    String step = "s" + ++ids;
    StepCommand note = store("note:", "start:" + step + " timer:limit");
    if (task.report(run, Outcome.STEP, StepCommand.Store.EXACT, note) instanceof Answer.Refused) {
      return false;
    }
    assertTrue(random.chance(50) || take(run), "the ledger has interrupted a step");
    assertInstanceOf(Answer.Taken.class, task.report(run, Outcome.STEP, store(step, "1")));
    return true;
  }

  /** Takes the oldest signals that a run sees. Returns false if the ledger stops the run. */
  private boolean take(Run run) {
    List<String> entries =
        waiting(run.history()).stream().limit(random.chance(20) ? 40 : 1).toList();
    List<StepCommand> marks = new ArrayList<>(List.of(StepCommand.Store.EXACT));
    List<Sent> unfit = new ArrayList<>();
    List<Sent> refused = new ArrayList<>();
    for (int i = 0; i < entries.size(); i++) {
      Sent signal = queue.get(i);
      boolean fits = random.chance(85) || aside.size() + unfit.size() == SetAside.MAX_PARKED;
      String mark = fits ? random.pick(List.of("taken:", "heard:")) : "aside:";
      marks.add(store(mark + entries.get(i), signal.id()));
      if (!fits) {
        unfit.add(signal);
        refused.add(signal);
      } else if (random.chance(10)) {
        marks.add(store("rejected:" + entries.get(i), signal.id()));
        refused.add(signal);
      }
    }
    if (task.report(run, Outcome.STEP, Bytes.EMPTY, marks) instanceof Answer.Refused) {
      assertTrue(waiting(run.history()).size() < queue.size(), "the run has seen all signals");
      return false;
    }
    for (String entry : entries) {
      Sent signal = queue.remove(0);
      int position = run.history().positionOf(entry);
      List<HistoryEntry> pair = run.history().entries().subList(position - 1, position + 1);
      assertEquals(MailDesk.user(signal.id()), Requests.headersIn(pair.get(0)));
      assertEquals(signal.value(), pair.get(1).result().asUtf8());
      (unfit.contains(signal) ? aside : taken).add(signal);
    }
    for (Sent it : refused) {
      Answer answer = task.reply(it.name(), it.id());
      assertEquals(new Answer.Rejected(answer.call(), it.id(), aside.contains(it)), answer);
    }
    return true;
  }

  private void continueAsNew(Run run) {
    task.continueAsNew(
        run,
        run.history().entries().stream()
            .map(HistoryEntry::name)
            .filter(it -> isMarked(run.history(), it, "taken:", "heard:"))
            .toList(),
        StepCommand.Store.EXACT);
    first = queue.containsAll(first) ? first : List.of();
    taken.clear();
  }

  private void complete(Run run) {
    Set<String> before = archived();
    task.report(run, Outcome.SUCCESS, StepCommand.Store.EXACT);
    List<Sent> passed = new ArrayList<>(queue.stream().filter(Sent::starts).toList());
    if (!first.isEmpty() && queue.containsAll(first)) {
      passed.remove(first.get(0));
    }
    ended(archived().stream().filter(it -> !before.contains(it)).findAny().orElseThrow(), passed);
  }

  private Set<String> archived() {
    Set<String> all = new TreeSet<>();
    mesh.stateOf(task.id).ended().archive().forEach(it -> all.add(it.record().id()));
    return all;
  }

  private void ended(String keptAs, List<Sent> passed) {
    assertFalse(task.view(keptAs).isOpen());
    queue.removeAll(passed);
    checkUnread(keptAs, queue);
    delivered.removeAll(queue); // a later task may get these again
    Stream.of(queue, aside, taken).forEach(List::clear);
    queue.addAll(passed);
    first = passed;
    knowsNextTask = passed.size() > 1;
    exists = !passed.isEmpty();
    assertEquals(exists, task.view(task.id).isOpen());
  }

  // ---- operators

  private void stop() {
    if (random.chance(50)) {
      task.repair(task.id, Action.TERMINATE, "");
    } else {
      continueAsNew(task.run());
      task.call(it -> new Call.Cancel(it, task.id));
      task.report(task.run(), Outcome.SUCCESS, StepCommand.Store.SETTLED_CANCEL);
    }
    mesh.pass(1);
    ended(task.id, List.of());
  }

  private void rerun() {
    assertInstanceOf(Answer.Taken.class, task.repair(task.id, Action.RERUN, ""));
    queue.addAll(taken);
    queue.sort(Comparator.comparingInt(delivered::indexOf));
    taken.clear();
  }

  /** Drops a signal that is set aside, or delivers it again. Its reason is its id. */
  private void repairSignal() {
    List<Unread.Item> items =
        task.unread(task.id).items().stream().filter(it -> it.reason().isPresent()).toList();
    if (items.isEmpty()) {
      return;
    }
    Unread.Item item = random.pick(items);
    Sent signal =
        aside.stream().filter(it -> it.id().equals(item.reason().get())).findAny().orElseThrow();
    Action action = random.chance(75) ? Action.REDELIVER : Action.DROP_SIGNAL;
    assertInstanceOf(Answer.Taken.class, task.repair(task.id, action, item.entry()));
    aside.remove(signal);
    if (action == Action.REDELIVER) {
      delivered.remove(signal);
      Sent again =
          new Sent(signal.name(), signal.id(), signal.value(), signal.starts() && knowsNextTask);
      delivered.add(again);
      queue.add(again);
      first = first.contains(signal) ? List.of() : first;
    }
  }

  private void checkUnread(String id, List<Sent> untaken) {
    Unread unread = task.unread(id);
    assertEquals(untaken.size() + aside.size(), unread.count());
    assertEquals(unread.count() == 0, unread.items().isEmpty());
    for (Unread.Item item : unread.items()) {
      assertTrue(
          (item.reason().isPresent() ? aside : untaken)
              .stream()
                  .anyMatch(it ->
                      it.name().equals(item.name())
                          && item.id().map(it.id()::equals).orElse(it.id().startsWith("~"))),
          item::toString);
    }
  }
}
