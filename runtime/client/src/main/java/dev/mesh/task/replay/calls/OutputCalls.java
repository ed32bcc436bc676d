package dev.mesh.task.replay.calls;

import dev.mesh.json.EncodedBytes;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.transfer.ChunkSources;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The calls with which a handler shows others its state, its tags and its chunks. */
public final class OutputCalls {
  private final Calls calls;
  private final RunHistory history;
  private final UnsentRequests unsent;
  private final ChunkSources sources;
  private final BooleanSupplier isOnHandlerThread;

  public OutputCalls(
      Calls calls,
      RunHistory history,
      UnsentRequests unsent,
      ChunkSources sources,
      BooleanSupplier isOnHandlerThread) {
    this.calls = calls;
    this.history = history;
    this.unsent = unsent;
    this.sources = sources;
    this.isOnHandlerThread = isOnHandlerThread;
  }

  public void publish(Object state) {
    EncodedBytes.warnOnce(state, "publish(state)", "publish the object or the text itself");
    Bytes json =
        calls.accept("the published state", WrittenValue.of(state, Optional.empty(), Classes.LOST));
    calls.checks().checkSize("the published state", json, History.MAX_STATE_BYTES);
    calls.gate().quietRun(() -> history.publish(json));
  }

  public void tag(String name, String value) {
    calls.checks().requireNotes("sets a tag");
    changeTags(() -> history.tags.set(Objects.toString(name, ""), Objects.toString(value, "")));
  }

  public void untag(String name) {
    calls.checks().requireExact("removes the tag '%s'".formatted(name));
    changeTags(() -> history.tags.remove(Objects.toString(name, "")));
  }

  private void changeTags(Callable<Optional<String>> change) {
    Optional<String> refusal = calls.gate().quietCall(change);
    if (refusal.isPresent()) {
      throw calls.end().refuse(refusal.get());
    }
  }

  public void emit(byte[] chunk) {
    emit(source(), Bytes.wrap(chunk.clone()));
  }

  public Consumer<String> emitter() {
    ChunkSources.Source source = source();
    return text -> emit(source, Bytes.utf8(source.wholeCharactersOf(text)));
  }

  private ChunkSources.Source source() {
    calls.checks().requireNotes("emits a chunk");
    Optional<ChunkSources.Source> source = sources.ofThisThread(isOnHandlerThread.getAsBoolean());
    if (source.isEmpty()) {
      throw calls
          .end()
          .refuse(
              "the handler emits on a thread that belongs to no step, while a step works; call emitter() inside the step, and give that to the thread");
    }
    return source.get();
  }

  private void emit(ChunkSources.Source source, Bytes chunk) {
    calls.end().checkGoesOn();
    if (chunk.length() > StreamEvent.MAX_CHUNK_BYTES) {
      throw calls
          .end()
          .refuse(
              "a chunk has %d bytes, more than %d; emit it in parts"
                  .formatted(chunk.length(), StreamEvent.MAX_CHUNK_BYTES));
    } else if (chunk.isEmpty()) {
      return;
    }
    try {
      unsent.makeRoom(chunk.length());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException("the thread was interrupted while it emitted a chunk");
    }
    source.emit(step -> unsent.addChunk(step, chunk));
  }
}
