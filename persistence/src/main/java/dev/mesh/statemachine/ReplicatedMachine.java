package dev.mesh.statemachine;

import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * An application's state machine, which is held in memory and replicated by a group of peers.
 *
 * <p><b>Deterministic.</b> Every replica applies the same commands in the same order, and applies
 * some of them again after a restart. So the machine must not read a clock, use random numbers, or
 * read or change anything but its own state. If a command needs such a value, the caller puts the
 * value into the command.
 *
 * <p><b>Threads.</b> One thread at a time calls the machine. The same thread serves all groups of
 * this peer and their heartbeats. So a call must not block; if it takes longer than an election
 * time-out, this peer loses the leadership of the groups that it leads.
 *
 * <p><b>Failure.</b> If {@link #apply} throws an exception, the replica stops before this command,
 * keeps its data, and applies the command again after a restart. So throw for a command that only a
 * later version of the application can read, and never skip such a command or a field of it. But
 * answer a caller's invalid command with an error, or that command stops every replica. An
 * exception from a snapshot method stops only this replica, until its process restarts or the mesh
 * replaces the replica with a copy.
 */
public interface ReplicatedMachine {
  /**
   * Applies a command that the group has committed.
   *
   * @param command a slice of a larger array: copy the bytes that the machine keeps, or the whole
   *     array stays in memory
   * @return the answer for the caller
   */
  Bytes apply(Bytes command);

  /**
   * Answers a query without changing the state. If this method throws an exception, the caller gets
   * its message.
   */
  Bytes query(Bytes query);

  /**
   * Writes the whole state. The bytes are first kept in memory, so memory use briefly rises to
   * twice the size of the state. No command is applied meanwhile: with election time-outs below a
   * second, keep the state below about 100 MB.
   */
  void writeSnapshot(OutputStream out) throws IOException;

  /**
   * Replaces the whole state with a snapshot that {@link #writeSnapshot} has written. The snapshot
   * may come from another peer, or from an earlier version of the application.
   */
  void readSnapshot(InputStream in) throws IOException;
}
