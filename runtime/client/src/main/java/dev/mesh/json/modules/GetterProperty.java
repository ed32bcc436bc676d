package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.util.ClassUtil;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.util.List;

/**
 * A collection or a map that has only a getter. Jackson adds the stored elements to the result of
 * that getter, which suits the classes of JAXB. This class skips the elements if the getter only
 * shows other fields, as Jackson skips a computed text.
 */
final class GetterProperty extends SettableBeanProperty.Delegating {
  private static final long serialVersionUID = 1L;

  GetterProperty(SettableBeanProperty property) {
    super(property);
  }

  @Override
  protected SettableBeanProperty withDelegate(SettableBeanProperty property) {
    return new GetterProperty(property);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a getter that computes returns a new object each time
  public void deserializeAndSet(JsonParser in, DeserializationContext context, Object bean)
      throws IOException {
    TokenBuffer stored = context.bufferAsCopyOfValue(in);
    Object present = resultOfGetter(bean);
    try {
      boolean hasAll =
          present instanceof List<?> it
              && !it.isEmpty()
              && it.equals(delegate.deserialize(stored.asParserOnFirstToken(), context));
      if (present != null && !hasAll) {
        delegate.deserializeAndSet(stored.asParserOnFirstToken(), context, bean);
      }
    } catch (JsonMappingException | UnsupportedOperationException e) {
      boolean isReadOnly = ClassUtil.getRootCause(e) instanceof UnsupportedOperationException;
      if (!isReadOnly && present == resultOfGetter(bean)) {
        throw e;
      }
    }
  }

  @Override
  public Object deserializeSetAndReturn(JsonParser in, DeserializationContext context, Object bean)
      throws IOException {
    deserializeAndSet(in, context, bean);
    return bean;
  }

  private Object resultOfGetter(Object bean) {
    try {
      return getMember().getValue(bean);
    } catch (IllegalArgumentException needsLaterField) {
      return null;
    }
  }
}
