package dev.mesh.multijvm.judge.stages;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.interpreter.Kinds;
import dev.mesh.multijvm.judge.oracle.Oracle;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Play;
import dev.mesh.multijvm.judge.world.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The test kit of a guest, for one play. Each command ends with its result. Until then, the guest
 * may send notes and orders, and it carries out further commands while it waits for an answer.
 */
final class GuestKit implements Stage {
  private final Guest guest;
  private final Dialect dialect;
  private final Play play;

  GuestKit(Guest guest, Node program, Dialect dialect) {
    this.guest = guest;
    this.dialect = dialect;
    play = new Play(Kits.PLAY, program, dialect, this);
  }

  Log play() {
    call("reset", play.log.program.text(Option.KIT), play.log.program.has(Option.KEEP_ALIVE));
    return play.run(Oracle::judge);
  }

  private JsonNode call(Object... command) {
    guest.write(command);
    while (true) {
      JsonNode line = guest.read();
      if (line.has("note")) {
        play.log.note(line);
      } else if (line.has("order")) {
        guest.write(List.of("answer", play.serve(line)));
      } else if (line.has("refusal")) {
        throw new Refusal(line.get("refusal").asText());
      } else {
        return line.path("result");
      }
    }
  }

  @Override
  public Pace pace() {
    return Kits.paceOf(dialect);
  }

  @Override
  public void start(JsonNode task) {
    call("start", task);
  }

  @Override
  public void signal(String task, String name, String value, String id) {
    call("signal", task, name, value, id);
  }

  @Override
  public void signalOrStart(JsonNode task, String name, String value) {
    call("signal_or_start", task, name, value);
  }

  @Override
  public String ask(String task, String name, String value) {
    return call("ask", task, name, value).asText();
  }

  @Override
  public void cancel(String task) {
    call("cancel", task);
  }

  @Override
  public void retry(String task) {
    call("retry", task);
  }

  @Override
  public void skip(String task) {
    call("skip", task);
  }

  @Override
  public void supply(String task, String call, String result) {
    call("supply", task, call, result);
  }

  @Override
  public Termination terminate(String task) {
    JsonNode plan = call("terminate", task);
    return new Termination(Json.texts(plan.path("skips")), Json.texts(plan.path("warnings")));
  }

  @Override
  public List<View> views(String idPrefix) {
    List<View> views = new ArrayList<>();
    call("views").forEach(it -> views.add(viewOf(it)));
    return views;
  }

  private static View viewOf(JsonNode task) {
    return new View(
        task.path("id").asText(),
        task.path("status").asText(),
        task.path("stopping").asBoolean(),
        task.path("stuck").asBoolean(),
        task.path("error").asText(),
        task.path("whyCode").asText().equals("fix") ? task.path("why").asText() : "",
        task.path("state").asText(),
        Json.texts(task.path("warnings")),
        task.path("unreadCount").asInt());
  }

  @Override
  public String keyState(String key) {
    return call("key", key).path("state").asText();
  }

  @Override
  public void deploy(String name, List<String> code) {
    call("deploy", name, code);
  }

  @Override
  public void pass(Duration time) {
    call("run_for", time.toMillis());
  }

  @Override
  public boolean can(Event event) {
    return !Set.of(Event.STOP, Event.KILL, Event.NEW_LEADER).contains(event);
  }

  @Override
  public void disturb(Event freeze) {
    pass(Kinds.RUN_TIME_OUT.plusSeconds(1));
  }

  @Override
  public boolean isCallerInterrupted() {
    return call("interrupted").asBoolean();
  }
}
