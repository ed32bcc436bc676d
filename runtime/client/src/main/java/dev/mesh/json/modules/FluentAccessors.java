package dev.mesh.json.modules;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets Jackson write a field that a constructor takes and that has only an accessor like {@code
 * cents()}. Jackson would leave it out, and then give the constructor a zero.
 */
public final class FluentAccessors extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  /** Adds these accessors behind those that annotations name. */
  public static final class Setup extends SimpleModule {
    private static final long serialVersionUID = 1L;

    public Setup() {
      super(FluentAccessors.class.getName());
    }

    @Override
    public void setupModule(SetupContext context) {
      context.appendAnnotationIntrospector(new FluentAccessors());
      context.addBeanSerializerModifier(new Warner());
    }
  }

  /** Names the fields that only this module writes, because a class may hide them on purpose. */
  private static final class Warner extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> writers) {
      for (BeanPropertyWriter writer : writers) {
        String field = new FluentAccessors().findImplicitPropertyName(writer.getMember());
        if (field != null && !isWrittenByJackson(field, config, bean)) {
          ValueLog.log(
              "the mesh stores the field '%s' of %s, which Jackson alone leaves out; mark its accessor with @JsonProperty, or with @JsonIgnore"
                  .formatted(field, bean.getBeanClass().getName()));
        }
      }
      return writers;
    }

    private static boolean isWrittenByJackson(
        String field, SerializationConfig config, BeanDescription bean) {
      return config
          .with(new JacksonAnnotationIntrospector())
          .introspect(bean.getType())
          .findProperties()
          .stream()
          .anyMatch(it -> it.couldSerialize() && it.getInternalName().equals(field));
    }
  }

  @Override
  public String findImplicitPropertyName(AnnotatedMember member) {
    Class<?> type = member.getDeclaringClass();
    if (!(member instanceof AnnotatedMethod) || type.isRecord() || Members.isOfJdk(type)) {
      return null;
    }
    String name = member.getName();
    List<Method> only = List.of((Method) member.getMember());
    boolean isAccessor =
        Members.of(type).stored().stream()
            .anyMatch(it -> it.getName().equals(name) && Members.accessors(type, it).equals(only));
    return isAccessor && Stream.of(type.getDeclaredConstructors()).anyMatch(it -> takes(it, name))
        ? name
        : null;
  }

  /** Jackson gives a single parameter the whole value, unless an annotation names it. */
  private static boolean takes(Constructor<?> constructor, String name) {
    return Stream.of(constructor.getParameters())
        .anyMatch(it ->
            it.isAnnotationPresent(JsonProperty.class)
                ? it.getAnnotation(JsonProperty.class).value().equals(name)
                : constructor.getParameterCount() > 1 && it.getName().equals(name));
  }
}
