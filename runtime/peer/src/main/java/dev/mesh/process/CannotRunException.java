package dev.mesh.process;

import java.io.IOException;

/** A command has not started, because this machine lacks its program or its folder. */
public final class CannotRunException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isFolderMissing;

  private CannotRunException(String message, boolean isFolderMissing) {
    super(message);
    this.isFolderMissing = isFolderMissing;
  }

  static CannotRunException noProgram(String program) {
    String remedy =
        program.contains(" ") ? "; give each word as an argument, or run the line with sh -c" : "";
    return of(program, "No such file or directory" + remedy);
  }

  static CannotRunException notExecutable(String program) {
    return of(program, "Permission denied");
  }

  private static CannotRunException of(String program, String why) {
    return new CannotRunException("cannot run '%s': %s".formatted(program, why), false);
  }

  static CannotRunException noFolder(String folder) {
    return new CannotRunException("cannot enter the folder '%s'".formatted(folder), true);
  }

  public boolean isFolderMissing() {
    return isFolderMissing;
  }
}
