package dev.mesh.multijvm.samples.writer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/**
 * The folders, ports and settings of a sample's three peers. A pBFT group needs four replicas, so
 * the trust list has a fourth that never runs.
 */
public final class SampleMesh {
  public static final int PEERS = 3;

  private record Ports(int cluster, int http, int application, int pbft) {}

  private final Path folder;
  private final List<Ports> ports;

  /**
   * @param folder the parent of the data folders
   */
  public SampleMesh(Path folder, IntSupplier freePort) {
    this.folder = folder;
    this.ports =
        IntStream.rangeClosed(0, PEERS)
            .mapToObj(peer ->
                new Ports(
                    freePort.getAsInt(),
                    freePort.getAsInt(),
                    freePort.getAsInt(),
                    freePort.getAsInt()))
            .toList();
  }

  public Path dataFolder(int peer) {
    return folder.resolve("p" + peer);
  }

  public SampleClient client(int peer) {
    return new SampleClient(ports.get(peer).http(), ports.get(peer).application(), Map.of());
  }

  /**
   * Writes the trust list. Makes the keys of the peers that have none.
   *
   * @param mesh runs a command of {@code mesh}, and returns its output
   * @param moreLines lines for the end of the list
   */
  public void writeTrustList(
      Function<List<String>, String> mesh, String absentKey, List<String> moreLines)
      throws IOException {
    List<String> lines = new ArrayList<>();
    for (int peer = 0; peer <= PEERS; peer++) {
      String key = peer < PEERS ? publicKey(mesh, dataFolder(peer)) : absentKey;
      lines.add("p%d 127.0.0.1:%d %s".formatted(peer, ports.get(peer).pbft(), key));
    }
    lines.addAll(moreLines);
    Files.write(trustList(), lines);
  }

  /** Returns the pBFT key of a data folder. Makes the key if the folder has none. */
  public static String publicKey(Function<List<String>, String> mesh, Path dataFolder) {
    String line =
        mesh.apply(List.of("keys", "trust", "name", "client", "--data=" + dataFolder)).strip();
    return line.substring(line.lastIndexOf(' ') + 1);
  }

  private Path trustList() {
    return folder.resolve("trust-list");
  }

  /**
   * Returns the settings of a peer, in HOCON.
   *
   * @param phase the word that the application puts into its results
   */
  public String settings(int peer, String phase) {
    Ports own = ports.get(peer);
    return """
    pekko.extensions = ["%s"]
    pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
    sample { phase = %s, port = %d }
    mesh {
      peer-name = p%d
      data-dir = "%s"
      seeds = ["127.0.0.1:%d"]
      expect = %d
      http.port = %d
      pbft.trust-list = "%s"
      tasks.slots = 8
    }
    """
        .formatted(
            SampleApplication.class.getName(),
            own.cluster(),
            phase,
            own.application(),
            peer,
            dataFolder(peer),
            ports.get(0).cluster(),
            PEERS,
            own.http(),
            trustList());
  }
}
