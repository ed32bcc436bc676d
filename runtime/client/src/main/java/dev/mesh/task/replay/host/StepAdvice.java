package dev.mesh.task.replay.host;

import java.util.concurrent.Callable;

/** Calls the work of a step, on the thread that does that work. */
public interface StepAdvice {
  byte[] call(String step, Callable<byte[]> work) throws Exception;
}
