package dev.mesh.peer.operations;

import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The findings on this peer's own stopped replicas. A file in the data folder repeats them for
 * {@code mesh doctor}, which also works while the peer is down. A Pekko extension; thread-safe.
 */
public final class StopNotes implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(StopNotes.class);

  /** Has two lines for each finding. It exists only while there are findings. */
  private static final String FILE = "stopped-replicas.txt";

  private static final ExtensionId<StopNotes> ID = Extensions.typed(system -> new StopNotes());

  private final Map<GroupId, Finding> findings = new ConcurrentSkipListMap<>();

  private StopNotes() {}

  public static StopNotes get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  public Optional<Finding> first() {
    return findings.values().stream().findFirst();
  }

  /** Sets or removes the finding on a replica, and writes the file. */
  public synchronized void update(GroupId group, Optional<Finding> finding, Path dataFolder) {
    finding.ifPresentOrElse(it -> findings.put(group, it), () -> findings.remove(group));
    Path file = dataFolder.resolve(FILE);
    try {
      if (findings.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        Files.write(
            file,
            findings.values().stream().flatMap(it -> Stream.of(it.what(), it.remedy())).toList());
      }
    } catch (IOException e) {
      LOG.warn(
          "{} cannot be written, so 'mesh doctor' misses stopped replicas: {}", file, e.toString());
    }
  }

  /** Reads the findings of the peer that runs in a data folder, or that ran there last. */
  public static List<Finding> readFrom(Path dataFolder) throws IOException {
    Path file = dataFolder.resolve(FILE);
    List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
    return IntStream.range(0, lines.size() / 2)
        .mapToObj(i -> new Finding(lines.get(2 * i), lines.get(2 * i + 1)))
        .toList();
  }
}
