package dev.mesh.persistence.machine.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Directory;
import java.util.Optional;

/**
 * Asks a replica of group 0 for its directory, if that directory is newer than the caller's.
 *
 * @param version the version of the caller's directory; 0 if the caller has no directory
 */
public record DirectoryQuery(long version) {
  private static final int FORMAT = 1;

  public Bytes encode() {
    return new BinaryWriter(1 + Long.BYTES).u8(FORMAT).i64(version).done();
  }

  static DirectoryQuery decode(Bytes query) {
    BinaryReader in = new BinaryReader(query);
    int format = in.u8();
    if (format != FORMAT) {
      throw new MalformedException("a query of the directory has the unknown format " + format);
    }
    DirectoryQuery decoded = new DirectoryQuery(in.i64());
    in.end();
    return decoded;
  }

  Bytes answer(Directory directory) {
    return directory.version() > version ? directory.toBytes() : Bytes.EMPTY;
  }

  /** Decodes the answer. It is empty if the replica has no newer directory. */
  public static Optional<Directory> decodeAnswer(Bytes answer) {
    return answer.isEmpty() ? Optional.empty() : Optional.of(Directory.fromBytes(answer));
  }
}
