package dev.mesh.multijvm.judge.stages;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.interpreter.Kinds;
import dev.mesh.multijvm.judge.interpreter.Outside;
import dev.mesh.multijvm.judge.oracle.Oracle;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Trait;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Play;
import dev.mesh.task.TaskView;
import dev.mesh.testkit.workflow.UnsteadyLedger;
import dev.mesh.testkit.workflow.WorkflowKit;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Java's test kit, for one play. */
final class JavaKit extends JavaCalls implements Outside {
  private final UnsteadyLedger ledger;
  private final WorkflowKit kit;
  private final Play play;
  private List<String> code = List.of();

  private JavaKit(UnsteadyLedger ledger, Node program) {
    super(ledger.kit.workflows());
    this.ledger = ledger;
    kit = ledger.kit.checks(program.text(Option.KIT).equals("checks"));
    play = new Play(Kits.PLAY, program, Dialect.JAVA, this);
  }

  static Log play(Node program) {
    try (UnsteadyLedger ledger = new UnsteadyLedger(program.text(Option.KIT).equals("replays"))) {
      JavaKit stage = new JavaKit(ledger, program);
      ledger.killAt(program.number(Option.KILLED_AT, 0), () -> stage.play.log.happen(Event.KILL));
      Kinds.register(stage.workflows, stage);
      return stage.play.run(Oracle::judge);
    }
  }

  /** Events share the thread of a step, but not its interrupt. */
  @Override
  <T> T get(Supplier<T> call) {
    boolean isInterrupted = Thread.interrupted();
    try {
      return super.get(call);
    } catch (AssertionError finding) {
      throw new Refusal(finding.getMessage());
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public Pace pace() {
    return Kits.paceOf(Dialect.JAVA);
  }

  @Override
  Instant now() {
    return kit.now();
  }

  @Override
  Optional<TaskView> view(TaskView listed) {
    return Optional.of(kit.view(listed.id()));
  }

  /** A search would run the due tasks, and fail if one of them waits for a fix. */
  @Override
  public List<View> views(String idPrefix) {
    pass(Duration.ZERO);
    return super.views(idPrefix);
  }

  @Override
  void signalWithoutId(String task, String name, byte[] value) {
    kit.signal(task, name, value);
  }

  @Override
  public void retry(String task) {
    call(() -> kit.retry(task));
  }

  @Override
  public void skip(String task) {
    call(() -> kit.skip(task));
  }

  @Override
  public void deploy(String name, List<String> next) {
    boolean isPromoted = next.contains(Trait.PROMOTED.word());
    if (isPromoted != code.contains(Trait.PROMOTED.word())) {
      Kinds.handleAll(workflows, this, isPromoted);
    }
    code = next;
  }

  @Override
  public void pass(Duration time) {
    Instant end = now().plus(time);
    while (!get(() -> runsUntil(end))) {
      // Each failed try ends one call of the kit.
    }
  }

  private boolean runsUntil(Instant end) {
    try {
      kit.runFor(now().isBefore(end) ? Duration.between(now(), end) : Duration.ZERO);
      return true;
    } catch (AssertionError finding) {
      if (!finding.getMessage().contains("' waits for a fix: ")) {
        throw finding;
      }
      return false;
    }
  }

  @Override
  public boolean can(Event event) {
    return true;
  }

  @Override
  public void disturb(Event event) {
    switch (event) {
      case STOP -> ledger.stopWorker();
      case KILL -> ledger.killWorker();
      case NEW_LEADER -> ledger.electLeader();
      default -> pass(Kinds.RUN_TIME_OUT.plusSeconds(1));
    }
  }

  @Override
  public boolean isCallerInterrupted() {
    return Thread.interrupted();
  }

  @Override
  public void note(JsonNode note) {
    play.log.note(note);
  }

  @Override
  public String order(JsonNode request, boolean isDeaf) {
    return play.serve(request);
  }

  @Override
  public List<String> codeOf(String name) {
    return code;
  }
}
