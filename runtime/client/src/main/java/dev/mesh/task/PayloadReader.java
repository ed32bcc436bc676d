package dev.mesh.task;

import org.apiguardian.api.API;

/** A handler that declares its payload's type, so that a test kit can check a payload alone. */
@API(status = API.Status.INTERNAL)
public interface PayloadReader {
  /** Reads the payload as the handler would, and calls no code of the application's handler. */
  void readPayload(TaskContext task);
}
