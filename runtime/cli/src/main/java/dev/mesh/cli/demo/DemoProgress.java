package dev.mesh.cli.demo;

import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Progress;
import java.util.Timer;
import java.util.TimerTask;
import java.util.stream.Collectors;

/** Shows the demo's progress: a bar on a terminal, or a line every two seconds elsewhere. */
final class DemoProgress implements AutoCloseable {
  private static final long REDRAW_MILLIS = 100;
  private static final long LINE_MILLIS = 2_000;

  private final Console console;
  private final int tasks;
  private final DemoTally tally;
  private final Timer clock = new Timer("demo-progress", true);

  DemoProgress(Console console, int tasks, DemoTally tally) {
    this.console = console;
    this.tasks = tasks;
    this.tally = tally;
  }

  void start() {
    long interval = console.isLive() ? REDRAW_MILLIS : LINE_MILLIS;
    clock.schedule(
        new TimerTask() {
          @Override
          public void run() {
            show();
          }
        },
        interval,
        interval);
  }

  private void show() {
    int done = tally.completed() + tally.failed();
    String shares =
        tally.shares().entrySet().stream()
            .map(share -> share.getKey() + " " + share.getValue())
            .collect(Collectors.joining(", "));
    if (console.isLive()) {
      console.status("%s %d/%d  %s".formatted(Progress.bar(done, tasks), done, tasks, shares));
    } else {
      console.report(done + " of " + tasks + " done" + (shares.isEmpty() ? "" : "; " + shares));
    }
  }

  @Override
  public void close() {
    clock.cancel();
    console.status("");
  }
}
