package dev.mesh.http.api;

import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import java.util.concurrent.CompletionStage;

/**
 * Changes that an operator makes to the directory, such as to the registry of peers. Stages fail
 * with {@link Problem}s. Implementations are thread-safe and do not block.
 */
public interface RegistryApi {
  /**
   * Removes a peer from the mesh for good, after its replicas have been copied to other peers. The
   * stage completes when the peer has begun to leave.
   *
   * @param peer the peer's id, or its name if no other peer has the same name
   */
  CompletionStage<Recorded> leave(String peer);

  /**
   * Starts or stops draining a peer. A drained peer gets no new tasks.
   *
   * @param peer the peer's id, or its name if no other peer has the same name
   */
  CompletionStage<Recorded> drain(String peer, boolean drained);

  /** Returns the latest directory that this peer knows. */
  Directory directory();

  /**
   * Keeps the feature level from rising, or lets it rise again. The stage completes with a
   * directory that contains the change.
   */
  CompletionStage<Directory> holdLevel(boolean held);

  /** Takes a task out on which a rule of its ledger has thrown. */
  CompletionStage<Discard> discard(String task);

  /**
   * The peer's new state in the registry.
   *
   * @param peer the peer's id
   * @param state active, draining or leaving
   * @param message a human-readable description of the state and its consequences
   */
  record Recorded(String peer, String state, String message) {}
}
