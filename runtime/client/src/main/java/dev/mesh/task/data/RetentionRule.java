package dev.mesh.task.data;

import dev.mesh.protocols.tasks.data.KindRetention;
import java.time.Duration;
import org.apiguardian.api.API;

/** How long the mesh keeps the ended tasks of one kind. Failed tasks may stay longer. */
public record RetentionRule(String kind, Duration retention, Source source) {
  /** Who has chosen a retention. */
  public enum Source {
    /** The default of typed kinds. */
    TYPED,
    /** The code of the kind. */
    CODE,
    /** An operator, whose choice comes before the others. */
    OPERATOR
  }

  @API(status = API.Status.INTERNAL)
  public static RetentionRule of(KindRetention it) {
    return new RetentionRule(
        it.kind(), Duration.ofMillis(it.millis()), Source.valueOf(it.source().name()));
  }
}
