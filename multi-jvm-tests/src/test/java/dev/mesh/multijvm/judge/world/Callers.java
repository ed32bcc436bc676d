package dev.mesh.multijvm.judge.world;

import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.programs.Trait;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Fires a program's events, and sends the signals without which its tasks cannot go on. */
final class Callers {
  private record Mailbox(String task, String signal) {}

  /** A report names at most this many awaited entries. */
  private static final int WIDE_WAIT = 100;

  private final Log log;
  private final Stage stage;
  private final RootTask root;
  private final Deploys deploys;
  private final Set<String> fired = ConcurrentHashMap.newKeySet();

  /** The waits that were seen open before a cancel of their tasks. */
  private final Set<String> beganInTime = new HashSet<>();

  private int letters;

  Callers(Log log, Stage stage, RootTask root, Deploys deploys) {
    this.log = log;
    this.stage = stage;
    this.root = root;
    this.deploys = deploys;
  }

  /** Fires the events of a point once. Returns whether one of them has killed the worker. */
  boolean fire(Node node, Option point, String task) {
    boolean hasKilled = false;
    if (node.has(point) && fired.add(node.name() + point)) {
      for (Event event : node.events(point)) {
        try {
          hasKilled |= cause(event, task, node.number(Option.BURST, 1)) && event == Event.KILL;
        } catch (Stage.Refusal refusal) {
          note(refusal);
        }
      }
    }
    return hasKilled;
  }

  private boolean cause(Event event, String task, int burst) {
    if (!stage.can(event)
        || !deploys.allows(event)
        || (event == Event.SIGNAL_OR_START && log.program.isJob())) {
      return false;
    }
    log.happen(event);
    switch (event) {
      case SIGNAL, SIGNAL_WITHOUT_ID, UNFIT_SIGNAL ->
          log.locked(() -> openMailboxes(task)).forEach(it -> send(it, event, burst));
      case SIGNAL_OR_START -> send(new Mailbox(root.id(), "a"), event, 1);
      case START_AGAIN -> stage.start(root.again(Restarts.EARLY));
      case CANCEL -> stage.cancel(task);
      case CANCEL_ROOT -> stage.cancel(root.id());
      case TERMINATE_ROOT -> Operator.terminate(log, stage, root.id());
      case DEADLINE -> stage.pass(stage.pace().tick().multipliedBy(RootTask.DEADLINE_TICKS));
      case DEPLOY -> deploys.set(Trait.NEW, true);
      case BAD_DEPLOY, ROLLBACK -> deploys.set(Trait.BAD, event == Event.BAD_DEPLOY);
      case PROMOTE -> deploys.toggle(Trait.PROMOTED);
      case STOP, KILL, FREEZE, NEW_LEADER -> stage.disturb(event);
    }
    return true;
  }

  private List<Mailbox> openMailboxes(String task) {
    Set<Mailbox> open = new LinkedHashSet<>();
    for (Run run : liveRuns()) {
      run.entriesOf(Call.LISTEN, Call.SIGNAL, Call.REQUEST).stream()
          .filter(it -> run.isOpen(it) || it.node().has(Option.STAYS_OPEN))
          .forEach(it -> open.add(new Mailbox(run.task, it.signal())));
    }
    return open.isEmpty() ? List.of(new Mailbox(task, "a")) : open.stream().limit(4).toList();
  }

  private List<Run> liveRuns() {
    return log.lastRuns().stream()
        .filter(it -> !log.hasContinued(it))
        .filter(it -> log.viewsOf(it.task).stream().noneMatch(Stage.View::isOver))
        .toList();
  }

  /** Fires the events of the open waits. */
  void fireAtWaits() {
    liveRuns().stream()
        .filter(it -> !isStopping(it))
        .flatMap(it -> openCalls(it).stream())
        .forEach(it -> beganInTime.add(it.address()));
    for (Run run : liveRuns()) {
      for (Run.Entry wait : openCalls(run)) {
        if (!wait.node().isWork()) {
          fire(wait.node(), Option.DURING, run.task);
        }
      }
    }
  }

  private List<Run.Entry> openCalls(Run run) {
    return log.locked(() -> run.entries.values().stream().filter(run::isOpen).toList());
  }

  /** Signals each wait that has no time-out, no signal on its way, and no cancel to end it. */
  void serveWaits() {
    for (Run run : liveRuns()) {
      for (Run.Entry wait : waitsToServe(run)) {
        Mailbox mailbox = new Mailbox(run.task, wait.signal());
        if (!log.views.get(run.task).stuck() && !log.locked(() -> hasUnheard(mailbox))) {
          send(mailbox, Event.SIGNAL, 1);
        }
      }
    }
  }

  /** Of many branches, the last must first wake alone, because a bound would cut that one off. */
  private List<Run.Entry> waitsToServe(Run run) {
    boolean isStopping = isStopping(run);
    List<Run.Entry> waits =
        openCalls(run).stream()
            .filter(it -> it.node().is(Call.SIGNAL, Call.REQUEST, Call.UNTIL))
            .filter(it -> !it.node().has(Option.TICKS) && (!isStopping || mayBeShielded(it)))
            .toList();
    boolean isWide =
        waits.size() >= WIDE_WAIT
            && log.locked(() -> run.heard.isEmpty() && !run.isEnding())
            && waits.stream().noneMatch(it -> it.node().isDirectlyIn(Block.OF));
    return isWide ? waits.subList(waits.size() - 1, waits.size()) : waits;
  }

  /** A listener inherits the shield of the main flow only after the cancel. */
  private boolean mayBeShielded(Run.Entry wait) {
    return wait.node().isIn(Place.UNCANCELLABLE, Place.UNDO)
        || (wait.node().isIn(Place.LISTENER) && !beganInTime.contains(wait.address()));
  }

  private boolean isStopping(Run run) {
    return log.viewsOf(run.task).stream().anyMatch(Stage.View::stopping);
  }

  private boolean hasUnheard(Mailbox mailbox) {
    return log.letters.stream()
        .filter(
            it -> it.way() == Event.SIGNAL && mailbox.equals(new Mailbox(it.task(), it.signal())))
        .anyMatch(letter ->
            log.lastRuns().stream()
                .flatMap(it -> it.heard.stream())
                .noneMatch(it -> it.value().equals(letter.value())));
  }

  /** Sends one signal at a time, so that the log has the order of their acceptance. */
  private synchronized void send(Mailbox to, Event way, int times) {
    try {
      for (int i = 0; i < times; i++) {
        String value = "s" + ++letters;
        switch (way) {
          case SIGNAL_OR_START -> stage.signalOrStart(root.successor(), to.signal(), value);
          case SIGNAL_WITHOUT_ID -> stage.signal(to.task(), to.signal(), value, "");
          case UNFIT_SIGNAL -> stage.signal(to.task(), to.signal(), "", value);
          default -> stage.signal(to.task(), to.signal(), value, value);
        }
        synchronized (log) {
          int time = log.write("SENT " + value + " " + to);
          log.letters.add(new Log.Letter(time, to.task(), to.signal(), value, way));
        }
      }
    } catch (Stage.Refusal refusal) {
      note(refusal);
    }
  }

  /** A caller may only be refused for coming too late. */
  private void note(Stage.Refusal refusal) {
    String why = refusal.getMessage();
    log.write("REFUSED " + why);
    boolean isLate =
        why.matches(
            "(?s).*(completed|failed|cancelled|expired|ended|end of|stop|stuck|' is open|content|blocks|terminated).*");
    log.require(isLate, "a caller is refused", why);
  }

  /** Asks the ended tasks for their replies to the first requests. */
  void collectReplies() {
    for (Log.Letter it : log.locked(() -> log.letters.stream().limit(8).toList())) {
      if (it.way() == Event.SIGNAL && log.viewsOf(it.task()).size() == 1) {
        log.replies.put(it, stage.ask(it.task(), it.signal(), it.value()));
      }
    }
  }
}
