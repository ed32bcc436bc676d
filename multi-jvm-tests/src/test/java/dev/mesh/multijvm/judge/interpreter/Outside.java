package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** The world, as an interpreter sees it. */
public interface Outside {
  void note(JsonNode note);

  /** Sends the partner a request, and returns its answer. */
  String order(JsonNode request, boolean isDeaf) throws InterruptedException;

  /** Returns the words of the deployed {@code Trait}s. */
  List<String> codeOf(String play);
}
