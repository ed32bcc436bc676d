package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.persistence.store.UnmigratedStore;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The data folder of a stopped peer of format 2. Nothing in the folder is changed. */
final class OldFolder implements AutoCloseable {
  private static final int FORMAT = 2;

  /** The version of every record in such a folder. */
  static final int RECORD_VERSION = 1;

  private final Path path;
  private final UnmigratedStore files;
  private final StoreReader store;

  private OldFolder(Path path, UnmigratedStore files) {
    this.path = path;
    this.files = files;
    this.store = files.reader();
  }

  /** Opens a folder. No peer can start on the folder until it is closed. */
  static OldFolder open(Path path) {
    if (!Files.isDirectory(path.resolve(Store.FILES))) {
      throw CliException.wrongUsage(
          "%s is not a peer's data folder: it has no subfolder '%s'; name the folders that the old peers were started with"
              .formatted(path, Store.FILES));
    } else if (Store.isInUse(path)) {
      throw new CliException(
          ExitCode.FAILED,
          "a running peer uses %s; stop all peers of the old mesh, and then migrate"
              .formatted(path));
    }
    OldFolder folder =
        new OldFolder(path, reading(path, () -> UnmigratedStore.open(path, Draft.settings())));
    try {
      folder.checkFormat();
      return folder;
    } catch (RuntimeException e) {
      folder.close();
      throw e;
    }
  }

  private void checkFormat() {
    int format = meta("format").map(value -> value.buffer().getInt()).orElse(0);
    if (format > FORMAT) {
      throw CliException.wrongUsage(
          "%s has format %d, and 'mesh migrate' reads only format %d; start a peer on that folder with 'mesh up'"
              .formatted(path, format, FORMAT));
    } else if (format < FORMAT) {
      throw CliException.wrongUsage(
          "%s has format %d, which no release wrote; name only folders of format %d"
              .formatted(path, format, FORMAT));
    }
  }

  Path path() {
    return path;
  }

  /** Returns the folder's peer; empty if only the local persistence plugins used the folder. */
  Optional<PeerId> peer() {
    return meta("identity/peer-id").map(id -> new PeerId(id.asUtf8()));
  }

  /** Returns the sorted ids of the peers that founded the mesh; empty if there is no mesh. */
  List<String> founders() {
    return meta("identity/mesh")
        .map(ids -> ids.asUtf8().lines().sorted().toList())
        .orElse(List.of());
  }

  /** Returns the latest directory that the peer knew. */
  Optional<OldDirectory> directory() {
    return read(() -> meta("identity/directory").map(OldDirectory::read));
  }

  Optional<Bytes> meta(String key) {
    return get(Keyspace.META, key.getBytes(UTF_8));
  }

  Optional<Bytes> get(Keyspace keyspace, byte[] key) {
    return read(() -> Optional.ofNullable(store.get(keyspace, key)))
        .map(record -> payload(keyspace, key, record));
  }

  /** Passes the rows whose keys begin with {@code prefix} to the visitor, in order. */
  void scan(Keyspace keyspace, byte[] prefix, BiConsumer<byte[], Bytes> visitor) {
    boolean[] isVisiting = {false};
    try {
      store.scan(
          keyspace,
          prefix,
          Rows.after(prefix),
          (key, record) -> {
            isVisiting[0] = true;
            visitor.accept(key, payload(keyspace, key, record));
            isVisiting[0] = false;
            return true;
          });
    } catch (StoreException e) {
      throw isVisiting[0] ? e : damaged(path, e); // the visitor may write to another store
    }
  }

  private Bytes payload(Keyspace keyspace, byte[] key, byte[] record) {
    int length = read(() -> Records.open(record, RECORD_VERSION, store, keyspace, key).remaining());
    return Bytes.wrap(record, Records.HEADER, length);
  }

  /** Runs a read of this folder, and reports any failure as damage. */
  <T> T read(Supplier<T> read) {
    return reading(path, read);
  }

  private static <T> T reading(Path path, Supplier<T> read) {
    try {
      return read.get();
    } catch (CliException e) {
      throw e;
    } catch (RuntimeException e) {
      throw damaged(path, e);
    }
  }

  private static CliException damaged(Path path, RuntimeException e) {
    // After the semicolon, the store's messages have a remedy for a starting peer.
    String problem = String.valueOf(e.getMessage()).split("; ", 2)[0];
    return new CliException(
        ExitCode.FAILED,
        "%s cannot be read: %s; use an intact copy of that folder, or leave it out if the other folders are a majority"
            .formatted(path, problem));
  }

  @Override
  public void close() {
    files.close();
  }
}
