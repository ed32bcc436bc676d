package dev.mesh.workflow;

import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.StreamItem;
import dev.mesh.task.transfer.WholeCharacters;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * A reader of the chunks that a task emits. It drops the chunks that a reset withdraws.
 *
 * <pre>{@code
 * Kind<String, String> chat = Kind.workflow("chat", String.class, String.class);
 * TaskStream answer = mesh.workflows().start(chat.task("Why?")).stream();
 * while (answer.next()) {
 *   System.out.println(answer.text()); // all text so far
 * }
 * }</pre>
 *
 * <p>A reader holds the last 16 MiB and no connection. After a failed call, it goes on where it
 * was. Not thread-safe.
 */
public final class TaskStream {
  private static final int MAX_BYTES = 16 << 20;
  private static final int BYTES_PER_CHUNK = 24;

  private final Door door;
  private final String id;
  private final Deque<StreamItem> chunks = new ArrayDeque<>();
  private Tasks.StreamPage page;
  private long bytes;
  private boolean hasGap;

  TaskStream(Door door, String id, long after) {
    this.door = door;
    this.id = id;
    this.page = new Tasks.StreamPage(List.of(), after, false, Optional.empty());
  }

  /** Waits for further events. Returns false if the task has ended and all were read before. */
  public boolean next() {
    boolean goesOn;
    do {
      goesOn = take(TaskHandle.join(door.blocking().awaitStream(id, position())));
    } while (goesOn && events().isEmpty());
    return goesOn;
  }

  /**
   * Works like {@link #next()}, but also returns true, without {@link #events}, after this time.
   */
  public boolean next(Duration wait) {
    return take(TaskHandle.join(door.blocking().stream(id, position(), TaskHandle.bounded(wait))));
  }

  private boolean take(Tasks.StreamPage next) {
    page = next;
    hasGap |= next.hasGap();
    for (StreamItem event : next.events()) {
      if (event.isReset()) {
        chunks.removeIf(event::withdraws);
        bytes = chunks.stream().mapToLong(TaskStream::sizeOf).sum();
      } else {
        chunks.add(event);
        bytes += sizeOf(event);
      }
    }
    while (bytes > MAX_BYTES) {
      bytes -= sizeOf(chunks.remove());
      hasGap = true;
    }
    return !next.events().isEmpty() || next.end().isEmpty();
  }

  private static int sizeOf(StreamItem chunk) {
    return BYTES_PER_CHUNK + chunk.data().length();
  }

  /** Reads until the task has ended, and returns the {@link #text}. */
  public String readToEnd() {
    boolean goesOn = true;
    while (goesOn) {
      goesOn = next() && end().isEmpty();
    }
    return text();
  }

  /**
   * Returns the chunks and resets of the latest {@code next}, for a program that passes them on.
   */
  public List<StreamItem> events() {
    return page.events();
  }

  /** Returns the chunks that were read and not withdrawn. */
  public List<StreamItem> chunks() {
    return List.copyOf(chunks);
  }

  /**
   * Returns the {@link #chunks} as one text. A character that is split over chunks of its step
   * appears once it is whole.
   */
  public String text() {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    WholeCharacters characters = new WholeCharacters();
    chunks.forEach(it -> all.writeBytes(characters.of(it)));
    end().ifPresent(any -> all.writeBytes(characters.rest()));
    return all.toString(StandardCharsets.UTF_8);
  }

  /** Returns the number for {@link TaskHandle#stream(long)}. */
  public long position() {
    return page.last();
  }

  /** Returns whether chunks are missing, because the task or this reader no longer keeps them. */
  public boolean hasGap() {
    return hasGap;
  }

  /** Returns how the task has ended, once all events were read. */
  public Optional<TaskStatus> end() {
    return page.end();
  }
}
