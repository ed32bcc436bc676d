package dev.mesh.persistence.machine.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.Optional;

/**
 * The answer to a {@link DirectoryCommand}.
 *
 * @param version the version of the directory after the command
 * @param group the group that {@link DirectoryCommand.CreateGroup} asked for
 * @param refusal why the command was refused and what to do; empty if the command succeeded, or if
 *     it repeats a command that succeeded
 */
public record DirectoryAnswer(long version, Optional<GroupId> group, Optional<String> refusal) {
  private static final int FORMAT = 1;
  private static final int NO_GROUP = -1;

  public boolean isDone() {
    return refusal.isEmpty();
  }

  public Bytes encode() {
    return new BinaryWriter(64)
        .u8(FORMAT)
        .i64(version)
        .i32(group.map(GroupId::value).orElse(NO_GROUP))
        .text(refusal.orElse(""))
        .done();
  }

  /**
   * Decodes an answer.
   *
   * @throws MalformedException if the bytes are not an answer in this format
   */
  public static DirectoryAnswer decode(Bytes answer) {
    BinaryReader in = new BinaryReader(answer);
    int format = in.u8();
    if (format != FORMAT) {
      throw new MalformedException("an answer of the directory has the unknown format " + format);
    }
    long version = in.i64();
    int group = in.i32();
    String refusal = in.text();
    in.end();
    return new DirectoryAnswer(
        version,
        group == NO_GROUP ? Optional.empty() : Optional.of(new GroupId(group)),
        Optional.of(refusal).filter(why -> !why.isEmpty()));
  }
}
