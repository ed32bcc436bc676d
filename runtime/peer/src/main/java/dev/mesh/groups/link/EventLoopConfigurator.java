package dev.mesh.groups.link;

import com.typesafe.config.Config;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;

/** Makes a Pekko dispatcher run its actors on an {@link EventLoop} of its own. */
public final class EventLoopConfigurator extends ExecutorServiceConfigurator {

  public EventLoopConfigurator(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
  }

  /**
   * Takes only the handler of fatal errors from Pekko's thread factory, because Netty keeps its
   * buffers in its own threads.
   */
  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory factory) {
    return () -> new EventLoop(id, factory.newThread(() -> {}).getUncaughtExceptionHandler());
  }
}
