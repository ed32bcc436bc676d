package dev.mesh.spring;

import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Interceptor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.env.StandardEnvironment;

/** Registers the methods with {@link MeshHandler} elsewhere than at the peer, as in a test kit. */
public final class MeshHandlers {
  private MeshHandlers() {}

  /** Registers the annotated methods of these objects, but not their schedules. */
  public static void register(HandlerRegistry registry, Object... beans) {
    DefaultListableBeanFactory factory = new DefaultListableBeanFactory();
    factory.addEmbeddedValueResolver(new StandardEnvironment()::resolveRequiredPlaceholders);
    for (int i = 0; i < beans.length; i++) {
      factory.registerSingleton("bean" + i, beans[i]);
    }
    register(registry, factory);
  }

  /**
   * Registers the annotated methods of a context's beans, with their advice. A test kit also gets
   * the {@link Interceptor} beans.
   */
  public static void register(HandlerRegistry registry, ConfigurableListableBeanFactory beans) {
    if (registry instanceof Interceptor.Registry kit) {
      beans.getBeanProvider(Interceptor.class).orderedStream().forEach(kit::intercept);
    }
    HandlerMethod.register(beans, registry);
  }
}
