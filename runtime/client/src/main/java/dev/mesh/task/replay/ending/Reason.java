package dev.mesh.task.replay.ending;

/** The reason of an ending, as the entry {@code unwind:} has it. */
record Reason(String text) {
  static final Reason RETURN = new Reason("return");
  static final Reason CANCEL = new Reason("cancel");
  private static final String FAILURE = "failure ";

  static Reason ofFailure(String error) {
    return new Reason(FAILURE + error);
  }

  boolean isFailure() {
    return text.startsWith(FAILURE);
  }

  /** Returns the error of a failure. */
  String error() {
    return text.substring(text.indexOf(' ') + 1);
  }
}
