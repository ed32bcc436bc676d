package dev.mesh.cli.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Prints a command's results to standard output, and progress and errors to standard error. Writes
 * whole lines, so several threads may use it.
 */
public final class Console {
  public static final ObjectMapper MAPPER = new ObjectMapper();

  private static final String ERASE_LINE = "\r\u001b[2K";

  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean live;
  private String status = "";

  private Console(PrintWriter out, PrintWriter err, boolean live) {
    this.out = out;
    this.err = err;
    this.live = live;
  }

  public static Console of(CommandSpec spec) {
    CommandLine command = spec.commandLine();
    return new Console(command.getOut(), command.getErr(), Terminal.isStderr());
  }

  /** Returns whether standard error is a terminal, so that {@link #status} is visible. */
  public boolean isLive() {
    return live;
  }

  /**
   * Returns whether standard output is closed, for example because the reader of a pipe has exited.
   */
  public boolean isClosed() {
    return out.checkError();
  }

  /** Prints a line of the result. */
  public synchronized void print(String line) {
    erase();
    out.println(line);
    out.flush();
    redraw();
  }

  /** Prints JSON as a line of the result. */
  public void print(JsonNode json) {
    try {
      print(MAPPER.writeValueAsString(json));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a tree can always be written", e);
    }
  }

  /** Prints {@code object} if {@code asJson} is true, and {@code text} otherwise. */
  public void print(boolean asJson, JsonNode object, String text) {
    if (asJson) {
      print(object);
    } else {
      print(text);
    }
  }

  /** Prints a line that is not part of the result: progress, or an error. */
  public synchronized void report(String line) {
    erase();
    err.println(line);
    err.flush();
    redraw();
  }

  /** Replaces the status line at the bottom of the terminal; an empty text removes it. */
  public synchronized void status(String line) {
    if (live) {
      erase();
      status = line;
      redraw();
    }
  }

  private void erase() {
    if (live && !status.isEmpty()) {
      err.print(ERASE_LINE);
      err.flush();
    }
  }

  private void redraw() {
    if (live && !status.isEmpty()) {
      err.print(status);
      err.flush();
    }
  }
}
