package dev.mesh.protocols.tasks.activity;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.StableHash;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The identity of a worker. Programs with one token share a name, so their sessions tell them
 * apart.
 *
 * @param name the id of a peer, or the name of a program
 * @param instance what the program calls itself, or else a digest of its session, since the
 *     session's id lets anybody end it. Empty for a peer, and for a program whose session is not
 *     known to last
 */
public record WorkerName(String name, String instance, boolean isOutside)
    implements Comparable<WorkerName> {
  private static final Comparator<WorkerName> ORDER =
      Comparator.comparing(WorkerName::isOutside)
          .thenComparing(WorkerName::name)
          .thenComparing(WorkerName::instance);

  public static WorkerName of(PeerId name, Optional<String> session, boolean isOutside) {
    String instance =
        session.map(it -> HexFormat.of().toHexDigits((int) StableHash.of("worker", it))).orElse("");
    return new WorkerName(name.value(), instance, isOutside);
  }

  /** Returns {@code NAME} or {@code NAME@INSTANCE}. */
  public String text() {
    return instance.isEmpty() ? name : name + "@" + instance;
  }

  @Override
  public int compareTo(WorkerName other) {
    return ORDER.compare(this, other);
  }
}
