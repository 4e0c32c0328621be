package io.tidemark.internal.cli.records;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the text between a key and its value. A tab is hard to type, so it may be spelled out. */
final class KeySeparatorConverter implements ITypeConverter<String> {
  @Override
  public String convert(String text) {
    if (text.isEmpty()) {
      throw new TypeConversionException("it is empty");
    }
    return text.replace("\\t", "\t");
  }
}
