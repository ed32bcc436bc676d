package dev.mesh.client.lock;

import java.util.Optional;

/** A held lock. A background thread renews it until it is closed or lost. Thread-safe. */
public final class RemoteLease implements AutoCloseable {
  private final String name;
  private final long token;
  private final RemoteSession session;
  private final Optional<HeldLocks> holder = HeldLocks.ofThisThread();

  RemoteLease(String name, long token, RemoteSession session) {
    this.name = name;
    this.token = token;
    this.session = session;
    holder.ifPresent(it -> it.add(this));
  }

  /** Returns the name of the lock. */
  public String name() {
    return name;
  }

  /**
   * Returns the fencing token. Each holder has a greater token than all holders before it, so a
   * store that refuses smaller tokens is safe from a holder that has frozen.
   */
  public long token() {
    return token;
  }

  /** Returns whether the lock is sure to be held. Turns false before the lock times out. */
  public boolean isHeld() {
    return session.isAlive();
  }

  /**
   * Runs the action once if the lock is lost before {@link #close}; at once if it is lost already.
   */
  public void onLost(Runnable action) {
    session.onLost(action);
  }

  /** Releases the lock. If no peer answers, the lock becomes free after its time-out. */
  @Override
  public void close() {
    holder.ifPresent(it -> it.remove(this));
    session.close();
  }
}
