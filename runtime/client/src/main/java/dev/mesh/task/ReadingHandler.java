package dev.mesh.task;

import java.util.concurrent.CompletionStage;

/** A handler together with the way in which it reads its payload. */
record ReadingHandler(PayloadReader reader, TaskHandler handler)
    implements TaskHandler, PayloadReader {

  @Override
  public void readPayload(TaskContext task) {
    reader.readPayload(task);
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext task) throws Exception {
    return handler.handle(task);
  }
}
