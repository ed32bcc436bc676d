package dev.mesh.spring;

import dev.mesh.workflow.TaskOutbox;
import java.lang.System.Logger.Level;
import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.ReflectionUtils;

/**
 * Opens the outboxes at the start that lazy beans would open only at their first use, so that the
 * rows of an earlier run do not wait. The lazy beans stay lazy.
 *
 * <p>An existing table is no reason to open an outbox: it may belong to another application, with
 * another mesh.
 */
final class LazyOutboxes implements SmartInitializingSingleton {
  private static final System.Logger LOG = System.getLogger(LazyOutboxes.class.getName());

  private final ConfigurableListableBeanFactory beans;

  LazyOutboxes(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public void afterSingletonsInstantiated() {
    for (Class<?> type : List.of(MeshOutbox.class, TaskOutbox.class)) {
      for (String name : beans.getBeanNamesForType(type, false, false)) {
        if (!beans.containsSingleton(name)
            && (beans.findAnnotationOnBean(name, Lazy.class) == null || isInjectedLater(type))) {
          open(name);
        }
      }
    }
  }

  private void open(String name) {
    try {
      beans.getBean(name);
    } catch (BeansException e) { // a lazy application starts without its database
      LOG.log(
          Level.WARNING,
          "Cannot open the outbox {0}, so its rows wait until a bean uses it: {1}",
          name,
          e.getMostSpecificCause());
    }
  }

  private boolean isInjectedLater(Class<?> outbox) {
    return Stream.of(beans.getBeanDefinitionNames())
        .filter(name -> !beans.containsSingleton(name))
        .anyMatch(name -> dependenciesOf(name).contains(outbox));
  }

  /** Returns the types of a bean's fields, and of the parameters that create the bean. */
  private List<Class<?>> dependenciesOf(String name) {
    List<Class<?>> types = new ArrayList<>();
    List<Executable> creators = new ArrayList<>();
    try {
      Class<?> type = beans.getType(name, false);
      if (type == null) {
        return types;
      }
      if (beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition it
          && it.getResolvedFactoryMethod() != null) {
        creators.add(it.getResolvedFactoryMethod());
      }
      creators.addAll(List.of(type.getDeclaredConstructors()));
      ReflectionUtils.doWithFields(type, field -> types.add(field.getType()));
    } catch (BeansException | IllegalStateException | LinkageError e) {
      LOG.log(Level.DEBUG, "The lazy bean {0} needs a class that is missing: {1}", name, e);
    }
    creators.forEach(it -> types.addAll(List.of(it.getParameterTypes())));
    return types;
  }
}
