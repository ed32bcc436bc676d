package dev.mesh.multijvm.samples.writer;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The description of a sample, which lies in its archive beside the folders {@code p0}, {@code p1},
 * {@code p2} and {@code backups}.
 *
 * @param wakesAtMillis when the workflows end their sleep
 * @param probes what the build that wrote the sample has answered, just before the backup
 * @param facts what a client must remember to go on, such as session ids and tokens
 */
public record Sample(long wakesAtMillis, List<Probe> probes, Map<String, String> facts) {
  /**
   * The prefixes of names. Everything exists once with each prefix. The state machines have stored
   * the first in their snapshots, while the second is still in the logs.
   */
  public static final List<String> ROUNDS = List.of("stored", "logged");

  /** The fact with the public key of the fourth pBFT replica, which never runs. */
  public static final String ABSENT_KEY = "absent-key";

  /** The fact that exists if the sample has the {@link Workflows}: from 9199b788 on. */
  public static final String HAS_WORKFLOWS = "has-workflows";

  /**
   * The fact that exists if the sample has the {@link KeysAndTenants} and the {@link
   * Conversations}: from dc99c2f7 on.
   */
  public static final String HAS_TYPED_WORKFLOWS = "has-typed-workflows";

  /** The fact that exists if the sample has the {@link Level3Data}: from 62b0f2dd on. */
  public static final String HAS_LEVEL_3 = "has-level-3";

  /** The fact that exists if the sample has the {@link Level4Data}: from 2161f865 on. */
  public static final String HAS_LEVEL_4 = "has-level-4";

  /** The length of a queue of which 2161f865 keeps most signals outside the history. */
  public static final int QUEUED_SIGNALS = 150;

  private static final String FILE = "sample.json";

  /**
   * A request with its answer.
   *
   * @param answer without the fields that depend on the time or on the running peers
   * @param validUntilMillis when the answer ends to be true, because something expires
   */
  public record Probe(Request request, JsonNode answer, long validUntilMillis) {}

  public static Sample readFrom(Path folder) throws IOException {
    return SampleClient.JSON.readValue(Files.readAllBytes(folder.resolve(FILE)), Sample.class);
  }

  void writeTo(Path folder) throws IOException {
    SampleClient.JSON
        .writerWithDefaultPrettyPrinter()
        .writeValue(folder.resolve(FILE).toFile(), this);
  }
}
