package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.support.Programs.assertHas;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.groups.RaftPayloadDecoder;
import dev.mesh.multijvm.samples.writer.LateWrites;
import dev.mesh.multijvm.samples.writer.Sample;
import dev.mesh.multijvm.samples.writer.SampleMesh;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.persistence.raftlog.GroupInspection;
import dev.mesh.persistence.raftlog.LogInspector;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.GroupId;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the data folders and the backup that the last release has written, finds everything in
 * them, and finishes the work that was under way. {@code samples/make-sample} adds a release.
 */
@Tag("lane2")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SamplesIT {
  @TempDir private Path folder;

  List<Path> archives() throws IOException {
    return newestFirst().limit(1).toList();
  }

  /** Returns the archives in the reverse of the order in which they were made. */
  static Stream<Path> newestFirst() throws IOException {
    Map<Long, Path> byTime = new TreeMap<>(Comparator.reverseOrder());
    try (DirectoryStream<Path> archives = Files.newDirectoryStream(Path.of("samples"), "*.zip")) {
      for (Path archive : archives) {
        try (FileSystem zip = FileSystems.newFileSystem(archive)) {
          byTime.put(Sample.readFrom(zip.getPath("/")).wakesAtMillis(), archive);
        }
      }
    }
    return byTime.values().stream();
  }

  @ParameterizedTest
  @MethodSource("archives")
  void theFoldersOpenWhole(Path archive) throws IOException {
    try (OpenedSample opened = new OpenedSample(archive, folder)) {
      opened.writeTrustList();
      opened.startAll();

      SampleChecks checks = new SampleChecks(opened, 1);
      checks.reachesTheHighestLevel();
      checks.findsTheRecordedAnswers();
      checks.findsTheLateWrites();
      for (String round : Sample.ROUNDS) {
        assertEquals(
            "[one;two;]three;", opened.client(0).call(get("/diary/local/" + round)).asText());
      }
      checks.continuesTheWork();
    }
  }

  @ParameterizedTest
  @MethodSource("archives")
  void theBackupIsRestoredWhole(Path archive) throws IOException {
    try (OpenedSample opened = new OpenedSample(archive, folder)) {
      for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
        TestFolders.delete(opened.dataFolder(peer));
      }
      Path backups = folder.resolve("backups");
      Map<Path, Integer> before = hashes(backups);
      String printed =
          Programs.mesh(
              0, "restore", backups, "--name=p0", "--data", opened.dataFolder(0), "--json");
      assertEquals(before, hashes(backups));
      opened.writeTrustListToRestore(new ObjectMapper().readTree(printed).path("pbft").asText());
      assertThatTheTokensHold(opened);
      opened.startAll();

      SampleChecks checks = new SampleChecks(opened, 1);
      checks.reachesTheHighestLevel();
      checks.findsTheRecordedAnswers();
      assertEquals(opened.fact("notebook"), opened.client(2).call(get("/notebook/raft")).asText());
      checks.continuesTheWork();
    }
  }

  /** Starts the restored peer alone with security on, because only then does it ask for tokens. */
  private void assertThatTheTokensHold(OpenedSample opened) {
    Path keys = folder.resolve("keys");
    Programs.mesh(0, "keys", "init", "--dir", keys);
    String secure = "pekko.extensions = []\nmesh.security.keys = \"%s\"";
    try (MeshNode node = opened.start(0, secure.formatted(keys.resolve("peer.pem")))) {
      Function<String, MeshClient> clientWith =
          token ->
              new MeshClient(
                  List.of(URI.create(node.url())),
                  Credentials.of(keys.resolve("ca.pem")).withToken(opened.fact(token)),
                  TestPeer.TIMEOUT);
      for (String round : Sample.ROUNDS) {
        String task = "/v1/tasks/" + round + "-completed";
        assertEquals("hello", clientWith.apply(round + "-token").get(task).path("result").asText());
        MeshClient revoked = clientWith.apply(round + "-revoked-token");
        assertHas(
            "revoked", assertThrows(ClientException.class, () -> revoked.get(task)).getMessage());
        if (opened.sample().facts().containsKey(Sample.HAS_LEVEL_4)) {
          assertEquals(
              "hello",
              clientWith.apply(round + "-renewed-token").get(task).path("result").asText());
          for (String token : List.of("-replaced-token", "-expired-token")) {
            MeshClient refused = clientWith.apply(round + token);
            assertHas(
                token.contains("expired") ? "expired" : "wrong",
                assertThrows(ClientException.class, () -> refused.get(task)).getMessage());
          }
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("archives")
  void everyFolderHasUnappliedEntriesAndIsNotChangedByReading(Path archive) throws IOException {
    try (OpenedSample opened = new OpenedSample(archive, folder)) {
      Map<Path, Integer> before = hashes(folder);
      for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
        String unapplied = unappliedEntries(opened.dataFolder(peer));
        assertEquals(
            LateWrites.MARKS, LateWrites.MARKS.stream().filter(unapplied::contains).toList());
        Programs.mesh(0, "log", "inspect", "--data", opened.dataFolder(peer));
      }
      assertEquals(before, hashes(folder));
    }
  }

  /** Returns the payloads of the entries that the stored states of a peer do not include. */
  private static String unappliedEntries(Path dataFolder) {
    StoreSettings settings = StoreSettings.of(ConfigFactory.defaultReference());
    StringBuilder payloads = new StringBuilder();
    try (LogInspector logs = LogInspector.open(dataFolder, settings, RaftPayloadDecoder.INSTANCE)) {
      for (GroupId group : logs.groups()) {
        GroupInspection found = logs.inspect(group);
        found.entries().stream()
            .filter(entry -> entry.index() > found.applied().orElseThrow())
            .forEach(entry -> payloads.append(new String(entry.payload().toArray(), ISO_8859_1)));
      }
    }
    return payloads.toString();
  }

  private static Map<Path, Integer> hashes(Path root) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }
}
