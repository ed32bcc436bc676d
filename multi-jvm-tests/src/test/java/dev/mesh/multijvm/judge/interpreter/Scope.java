package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The surroundings of a call.
 *
 * @param id has the turns of the loops and listeners around the call
 * @param inheritsId whether an undo gives the call that id
 * @param lane keeps the names of signals in branches and listeners apart
 * @param undone describes the call whose undo this is
 * @param signal is the name of the nearest listener, and {@code heard} counts its signals
 */
record Scope(
    String id,
    boolean inheritsId,
    String lane,
    JsonNode undone,
    String signal,
    AtomicInteger heard) {
  static Scope of(String id, JsonNode undone) {
    return new Scope(id, true, "", undone, "", new AtomicInteger());
  }

  Scope turn(Object turn) {
    return new Scope(id + "i" + turn, false, lane, undone, signal, heard);
  }

  Scope inLane(String name) {
    return new Scope(id, inheritsId, name, undone, signal, heard);
  }

  Scope listening(String name) {
    return new Scope(id, inheritsId, lane, undone, name, new AtomicInteger());
  }

  String label(Node node) {
    return node.name() + id;
  }

  String signalOf(Node node) {
    if (node.is(Call.UNTIL)) {
      return signal;
    }
    return node.has(Option.ON) ? node.text(Option.ON) + lane : label(node);
  }
}
