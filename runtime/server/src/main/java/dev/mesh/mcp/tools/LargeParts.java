package dev.mesh.mcp.tools;

import static dev.mesh.protocols.tasks.data.LargeValue.PIECE_BYTES;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.json.Place;
import dev.mesh.wire.JsonFields;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** Hands large values to agents in parts, because a whole one would fill a model's context. */
public final class LargeParts {
  private static final int PART_BYTES = 32 * 1024;

  /** The most bytes of a character behind its first one. */
  private static final int MAX_TRAILING = 3;

  private LargeParts() {}

  /** Replaces each reference in a task by a field of another name, which says how to read on. */
  public static ObjectNode describe(ServedPeer mesh, ObjectNode task) {
    if (mesh.isBelowLevel2()) {
      return task;
    }
    for (Place place : Place.in(task, "")) {
      place.holder().remove(place.field());
      place
          .holder()
          .putObject(place.field() + "Large")
          .put("bytes", place.value().length())
          .put("value", place.value().name())
          .put(
              "note",
              "too large for one answer; call task_status with the id '%s' and this 'value' to read it in parts"
                  .formatted(place.task()));
    }
    return Place.wordPreviews(task);
  }

  /** Adds the part at the argument {@code offset} to an answer. */
  static CompletionStage<ObjectNode> read(
      ToolCall call, String id, LargeValue value, ObjectNode answer) {
    int from = JsonFields.integer(call.arguments, "offset").orElse(0);
    if (from < 0 || from >= value.length()) {
      throw Problem.invalid(
          "the offset %d is not in 0 to %d; give the last 'nextOffset'"
              .formatted(from, value.length() - 1));
    }
    int end = Math.min(value.length(), from + PART_BYTES + MAX_TRAILING);
    List<Integer> indexes =
        IntStream.rangeClosed(from / PIECE_BYTES, (end - 1) / PIECE_BYTES).boxed().toList();
    return Stages.each(indexes, it -> call.mesh.values().readPiece(id, value, it))
        .thenApply(pieces -> {
          ByteBuffer all = ByteBuffer.allocate(pieces.size() * PIECE_BYTES);
          pieces.forEach(it -> all.put(it.buffer()));
          Bytes part = wholeCharacters(Bytes.wrap(all.array(), from % PIECE_BYTES, end - from));
          JsonFields.putBytes(answer, "part", part);
          int next = from + part.length();
          return next < value.length() ? answer.put("nextOffset", next) : answer;
        });
  }

  private static Bytes wholeCharacters(Bytes bytes) {
    int length = Math.min(PART_BYTES, bytes.length());
    while (length < bytes.length() && (bytes.at(length) & 0xC0) == 0x80) {
      length++;
    }
    return bytes.slice(0, length);
  }
}
