package dev.mesh.pbft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Digests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Snapshots of pBFT groups, taken at one replica. New groups start from these snapshots if their
 * trust list names the backup. The binary form begins with a digest of the rest.
 *
 * @param replicas the names of the replicas, to which the snapshots may refer
 */
public record PbftBackup(List<String> replicas, List<Group> groups) {
  private static final int VERSION = 1;

  /** The snapshot of a group's machine after the batch with this sequence number. */
  public record Group(String name, long sequence, Bytes snapshot) {
    private void writeTo(BinaryWriter out) {
      out.text(name).i64(sequence).bytes(snapshot);
    }

    private static Group readFrom(BinaryReader in) {
      return new Group(in.text(), in.i64(), in.bytes());
    }
  }

  public PbftBackup {
    replicas = List.copyOf(replicas);
    groups = List.copyOf(groups);
  }

  Optional<Bytes> snapshotOf(String group) {
    return groups.stream().filter(it -> it.name().equals(group)).map(Group::snapshot).findAny();
  }

  Bytes digest() {
    return Digests.of(encodeContent());
  }

  private Bytes encodeContent() {
    return new BinaryWriter(1024).u8(VERSION).texts(replicas).list(groups, Group::writeTo).done();
  }

  public Bytes toBytes() {
    Bytes content = encodeContent();
    return new BinaryWriter(Digests.BYTES + content.length())
        .append(Digests.of(content))
        .append(content)
        .done();
  }

  /**
   * Reads a backup's file.
   *
   * @throws IOException if the file is missing or damaged, or has another format
   */
  public static PbftBackup read(Path file) throws IOException {
    Bytes bytes = Files.exists(file) ? Bytes.wrap(Files.readAllBytes(file)) : Bytes.EMPTY;
    if (!isIntact(bytes)) {
      throw new IOException(
          "%s is missing or damaged; replace it with an intact copy".formatted(file));
    }
    BinaryReader in = new BinaryReader(content(bytes));
    int version = in.u8();
    if (version != VERSION) {
      throw new IOException(
          "%s has the format %d; use the build that wrote it".formatted(file, version));
    }
    return new PbftBackup(in.texts(), in.list(Group::readFrom));
  }

  private static boolean isIntact(Bytes bytes) {
    return bytes.length() > Digests.BYTES
        && Digests.of(content(bytes)).equals(bytes.slice(0, Digests.BYTES));
  }

  private static Bytes content(Bytes bytes) {
    return bytes.slice(Digests.BYTES, bytes.length() - Digests.BYTES);
  }
}
