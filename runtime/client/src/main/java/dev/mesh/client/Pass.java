package dev.mesh.client;

import java.time.Instant;

/** A browser's right to one task's stream, or to one signal; see {@link RemotePasses}. */
public final class Pass {
  private final String path;
  private final Instant expires;

  Pass(String path, Instant expires) {
    this.path = path;
    this.expires = expires;
  }

  /** Returns the path that the browser uses at a peer or at its proxy. The path is a secret. */
  public String path() {
    return path;
  }

  public Instant expires() {
    return expires;
  }

  /** Leaves the path out, so that no log has it. */
  @Override
  public String toString() {
    return "a pass until " + expires;
  }
}
