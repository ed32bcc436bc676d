package dev.mesh.task.replay.history;

/** A step or a child, as the ending of its run sees it. */
public abstract sealed class StartedCall permits StepWork, StartedCall.Child {

  /** A child that the handler has not asked to detach. */
  public static final class Child extends StartedCall {
    public Child(String name, boolean isShielded) {
      super(name);
      this.isShielded = isShielded;
    }

    @Override
    public Awaitable outcome() {
      return new Awaitable.Event(name);
    }
  }

  /** The name of the entry with the result. */
  public final String name;

  /** Whether the call was made inside {@code uncancellable}. */
  public volatile boolean isShielded;

  /**
   * Whether the task needs the outcome. False for a loser, until the handler waits for it again.
   */
  public boolean isWanted = true;

  /** Whether the handler has got the outcome. */
  public boolean isSeen;

  /** Whether the call is a child that has lost a race, and has won its latest one. */
  public boolean hasWonLater;

  /** Whether the undo of the call is dropped. */
  public volatile boolean isStanding;

  StartedCall(String name) {
    this.name = name;
  }

  public abstract Awaitable outcome();

  public void lose() {
    isWanted = false;
    hasWonLater = false;
  }
}
