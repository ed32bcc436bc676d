package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Users who follow the streams of tasks, or wait for their replies. */
final class Readers {
  private static final long WAIT_MILLIS = 2_000;

  // No event and no reply counts for more bytes.
  private static final int MAX_EVENT_BYTES = 50;
  private static final int MAX_REPLY_BYTES = 100;

  private final World world;

  Readers(World world) {
    this.world = world;
  }

  /** Follows the stream of a task from its beginning, until the task ends or the faults do. */
  void follow(ModelTask task) {
    new Position(task.id, task.stream, 0, List.of(), false).read();
  }

  /** The text that a reader shows after the events up to the number {@code last}. */
  private final class Position implements Callers.Witness {
    private final String id;
    private final ModelStream stream;
    private final long last;
    private final List<StreamEvent> shown;
    private final boolean hadGap;

    Position(String id, ModelStream stream, long last, List<StreamEvent> shown, boolean hadGap) {
      this.id = id;
      this.stream = stream;
      this.last = last;
      this.shown = shown;
      this.hadGap = hadGap;
    }

    void read() {
      world.callers.call(
          id,
          number -> new ContentCall.ReadStream(number, id, last, WAIT_MILLIS),
          this,
          answer -> {
            if (answer instanceof Answer.Streamed page
                && page.end().isEmpty()
                && (world.hasFaults() || page.last() != last)) {
              after(page).read();
            }
          });
    }

    private Position after(Answer.Streamed page) {
      List<StreamEvent> next = new ArrayList<>(page.hasGap() ? List.of() : shown);
      long number = page.hasGap() ? 0 : last;
      for (StreamEvent event : page.events()) {
        assertTrue(event.number() > number && event.number() <= page.last(), "the order of events");
        number = event.number();
        if (event.resetsFrom() == 0) {
          next.add(event);
        } else if (next.removeIf(
            it -> it.step().equals(event.step()) && it.number() >= event.resetsFrom())) {
          world.coverage.add(Situation.RESET);
        }
      }
      return new Position(id, stream, page.last(), next, hadGap || page.hasGap());
    }

    /** Returns the task, unless its id has another stream by now. */
    private Optional<ModelTask> task() {
      return world.model.find(id).filter(it -> it.stream == stream);
    }

    @Override
    public void answered(Answer answer) {
      if (answer instanceof Answer.Streamed page && page.end().isPresent() && task().isPresent()) {
        assertEquals(ListChecks.phaseOf(task().get()), page.end().get(), "the end of a stream");
        after(page).checkText();
      }
    }

    @Override
    public void waits() {
      task().ifPresent(it -> assertTrue(it.isOpen(), () -> "nobody wakes the reader of " + it));
      task().ifPresent(any -> checkText());
    }

    /** Checks that the reader has all text, and that of each step once. */
    private void checkText() {
      List<Bytes> text = stream.text();
      assertEquals(
          hadGap ? text.subList(Math.max(0, text.size() - shown.size()), text.size()) : text,
          shown.stream().map(StreamEvent::data).toList(),
          () -> "the text of " + id);
      world.coverage.addIf(hadGap, Situation.GAP);
      assertTrue(
          !hadGap || MAX_EVENT_BYTES * last > world.scenario.bounds().streamBytes(),
          () -> "the short stream of " + id + " has a gap");
    }
  }

  /** Waits for the reply to a signal with an id. */
  void awaitReply(ContentCall.Signal request) {
    String signalId = request.signalId().orElseThrow();
    world.callers.call(
        request.id(),
        number ->
            new ContentCall.GetReply(number, request.id(), request.name(), signalId, WAIT_MILLIS),
        new Asker(request),
        answer -> {});
  }

  /** Checks that a request gets its own reply, and that nobody waits in vain. */
  private final class Asker implements Callers.Witness {
    private final ContentCall.Signal request;

    Asker(ContentCall.Signal request) {
      this.request = request;
    }

    private boolean isRequest(ModelTask.Signal signal) {
      return signal.name().equals(request.name()) && signal.id().equals(request.signalId());
    }

    private boolean mayGetReply(ModelTask task) {
      return (task.isOpen() || (task.cleansUpAfter != null && task.isFailed()))
          && task.generation.signalEntries().entrySet().stream()
              .anyMatch(it ->
                  isRequest(it.getValue())
                      && !task.generation.stored.containsKey("reply:" + it.getKey()));
    }

    private Optional<ModelTask> cleanupOf(ModelTask task) {
      return world.model.all.stream()
          .filter(it -> it.cleansUpAfter == task && !it.isDeleted)
          .filter(any -> world.ledgerOf(task.id).isAtLevel3())
          .findFirst();
    }

    @Override
    public void waits() {
      Optional<ModelTask> task = world.model.find(request.id());
      assertTrue(
          task.filter(this::mayGetReply).isPresent()
              || task.flatMap(this::cleanupOf)
                  .filter(ModelTask::isOpen)
                  .filter(this::mayGetReply)
                  .isPresent()
              || world.ledgerOf(request.id()).checks.signals.isDue(request.id()),
          () -> task + " lets a caller wait in vain");
    }

    @Override
    public void answered(Answer answer) {
      // Level 1 has no replies, and does not keep a signal beside its id.
      world.model.find(request.id()).filter(it -> it.isOfLevel2).ifPresent(it -> check(it, answer));
    }

    private void check(ModelTask task, Answer answer) {
      Optional<ModelTask> cleanup = cleanupOf(task);
      if (cleanup.filter(this::mayGetReply).isPresent()
          && world.ledgerOf(task.id).hasRulesOf05(task)) {
        Answer.Found found = assertInstanceOf(Answer.Found.class, answer);
        assertEquals(cleanup.get().id, found.task().record().id(), "the task that may reply");
        return;
      } else if (answer instanceof Answer.Value
          && task.stream.replies.stream().noneMatch(it -> isRequest(it.request()))
          && cleanup.isPresent()) {
        check(cleanup.get(), answer);
        return;
      } else if (cleanup.isPresent() && answer instanceof Answer.Found it) {
        assertEquals(task.id, it.task().record().id(), "the task that has not replied");
      }
      List<ModelStream.Reply> replies = task.stream.replies;
      int index = replies.stream().map(it -> isRequest(it.request())).toList().lastIndexOf(true);
      if (mayGetReply(task)) {
        assertInstanceOf(Answer.Found.class, answer, "the answer at the end of the wait");
      } else if (answer instanceof Answer.Value it) {
        world.coverage.add(Situation.REPLY);
        assertTrue(
            index >= 0 && replies.get(index).value().equals(it.bytes()),
            () -> task + " gives a wrong reply");
      } else {
        assertTrue(
            index < 0
                || MAX_REPLY_BYTES * (replies.size() - 1 - index)
                    >= world.scenario.bounds().streamBytes(),
            () -> task + " has lost its reply to " + request);
        assertTrue(!task.isOpen() || answer instanceof Answer.Refused, answer::toString);
        world.coverage.add(
            task.isOpen() ? Situation.NO_REPLY_CAN_COME : Situation.END_WITHOUT_REPLY);
      }
    }
  }
}
