package dev.mesh.multijvm.samples;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.multijvm.samples.writer.Sample;
import dev.mesh.multijvm.samples.writer.SampleClient;
import dev.mesh.multijvm.samples.writer.SampleMesh;
import dev.mesh.multijvm.support.Programs;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An unpacked sample, and the peers in this JVM that run on its folders, at new ports. */
final class OpenedSample implements AutoCloseable {
  /** Keeps the tasks that ended when the sample was written, however long ago that is. */
  private static final String RETENTION = "mesh.tasks.retention = 36500d\n";

  private final Sample sample;
  private final SampleMesh mesh;
  private final List<MeshNode> nodes = new ArrayList<>();

  OpenedSample(Path archive, Path folder) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(archive);
        Stream<Path> entries = Files.walk(zip.getPath("/"))) {
      for (Path file : entries.filter(Files::isRegularFile).toList()) {
        Path target = folder.resolve(file.toString().substring(1));
        Files.createDirectories(target.getParent());
        Files.copy(file, target);
      }
    }
    this.sample = Sample.readFrom(folder);
    this.mesh = new SampleMesh(folder, Ports::free);
  }

  Sample sample() {
    return sample;
  }

  String fact(String name) {
    return sample.facts().get(name);
  }

  Path dataFolder(int peer) {
    return mesh.dataFolder(peer);
  }

  SampleClient client(int peer) {
    return mesh.client(peer);
  }

  void writeTrustList() throws IOException {
    mesh.writeTrustList(OpenedSample::run, fact(Sample.ABSENT_KEY), List.of());
  }

  /** Writes the list of a restored mesh, in which the absent replica needs a new key, too. */
  void writeTrustListToRestore(String pbftBackup) throws IOException {
    String absentKey = SampleMesh.publicKey(OpenedSample::run, dataFolder(SampleMesh.PEERS));
    mesh.writeTrustList(OpenedSample::run, absentKey, List.of("restore: " + pbftBackup));
  }

  private static String run(List<String> words) {
    return Programs.mesh(0, words.toArray());
  }

  MeshNode start(int peer, String moreSettings) {
    Config settings =
        ConfigFactory.parseString(mesh.settings(peer, "opened") + RETENTION + moreSettings);
    MeshNode node = MeshNode.start(MeshNode.configuration(settings));
    nodes.add(node);
    return node;
  }

  /** Starts all peers, and waits until they are ready. */
  void startAll() {
    for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
      start(peer, "");
    }
    for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
      client(peer).awaitReady();
    }
  }

  @Override
  public void close() {
    nodes.forEach(MeshNode::abort);
  }
}
