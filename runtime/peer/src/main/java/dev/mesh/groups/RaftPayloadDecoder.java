package dev.mesh.groups;

import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.persistence.raftlog.LogInspector;
import dev.mesh.protocols.Bytes;
import java.util.List;

/** Decodes the parts of a Raft log that the store itself does not understand. Stateless. */
public enum RaftPayloadDecoder implements LogInspector.PayloadDecoder {
  INSTANCE;

  @Override
  public List<Bytes> commands(Bytes payload) {
    return CommandBatch.split(payload);
  }
}
