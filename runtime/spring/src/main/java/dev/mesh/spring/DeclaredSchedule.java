package dev.mesh.spring;

import dev.mesh.client.RemoteSchedule;
import dev.mesh.task.Task;
import java.lang.System.Logger.Level;
import java.time.ZoneId;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.Assert;

/** The change that a {@link MeshHandler} asks for in the stored schedule of its kind. */
@API(status = API.Status.INTERNAL)
public sealed interface DeclaredSchedule {
  String name();

  /** The annotation has times, so the schedule is put. */
  record On(RemoteSchedule schedule) implements DeclaredSchedule {
    @Override
    public String name() {
      return schedule.name();
    }
  }

  /** The annotation says {@code off}, so the schedule is removed. */
  record Off(String name) implements DeclaredSchedule {}

  /** The annotation says {@code -}, so the schedule stays: another instance may have put it. */
  record Untouched(String name) implements DeclaredSchedule {
    private static final System.Logger LOG = System.getLogger(DeclaredSchedule.class.getName());

    public void warnThatItRuns() {
      LOG.log(
          Level.WARNING,
          "The stored schedule {0} goes on, because \"-\" changes nothing in the mesh; write \"off\" to remove it",
          name);
    }

    /** Notes a failed read. The application needs no right to read schedules, and goes on. */
    public void noteUnread(Throwable failure) {
      LOG.log(Level.INFO, "Cannot tell whether a stored schedule {0} goes on: {1}", name, failure);
    }
  }

  /** Reads an annotation; empty if it names no schedule. */
  static Optional<DeclaredSchedule> of(
      String kind, MeshHandler annotation, UnaryOperator<String> resolve) {
    Assert.state(
        !annotation.schedule().isEmpty() || annotation.overlap() == RemoteSchedule.Overlap.ALLOW,
        () ->
            "the handler of '%s' sets overlap without a schedule; add one, or give its tasks a key"
                .formatted(kind));
    String when = resolve.apply(annotation.schedule());
    return switch (when) {
      case "" -> Optional.empty();
      case "off", "false" -> Optional.of(new Off(kind)); // YAML reads a bare off as false
      case Scheduled.CRON_DISABLED -> Optional.of(new Untouched(kind));
      default ->
          Optional.of(
              new On(
                  RemoteSchedule.of(kind, when, Task.of(kind))
                      .zone(ZoneId.of(resolve.apply(annotation.zone())))
                      .overlap(annotation.overlap())));
    };
  }
}
