package io.tidemark.benchmark;

import java.util.Locale;

/**
 * Builds the SVG image of a performance chart from text, lines and bars. Coordinates are in pixels.
 * The background is white, so that the chart is also readable on dark pages.
 */
final class Svg {
  static final int WIDTH = 820;

  private final StringBuilder shapes = new StringBuilder();

  /**
   * @param style the classes: title, heading or note; end or middle for the alignment
   */
  void text(double x, double y, String style, String text) {
    add("<text x='%.1f' y='%.1f' class='%s'>%s</text>", x, y, style, text);
  }

  void line(double x1, double y1, double x2, double y2, String color) {
    add("<path d='M%.1f %.1fL%.1f %.1f' stroke='%s'/>", x1, y1, x2, y2, color);
  }

  /** Horizontal, with its centre at y. */
  void bar(double left, double right, double y, String color) {
    add("<path d='M%.1f %.1fH%.1f' stroke='%s' stroke-width='14'/>", left, y, right, color);
  }

  /** A horizontal line with a mark at each end. */
  void range(double left, double right, double y) {
    add(
        "<path d='M%.1f %.1fv8m0 -4H%.1fm0 -4v8' stroke='#1f2328' fill='none'/>",
        left, y - 4, right);
  }

  private void add(String format, Object... arguments) {
    shapes.append(String.format(Locale.ROOT, format, arguments)).append('\n');
  }

  String document(int height) {
    return """
        <svg xmlns='http://www.w3.org/2000/svg' width='%1$s' height='%2$s' viewBox='0 0 %1$s %2$s'>
        <style>
        text { font: 13px Helvetica, Arial, sans-serif; fill: #1f2328 }
        .title { font-size: 16px; font-weight: bold }
        .heading { font-weight: bold }
        .note { font-size: 12px; fill: #59636e }
        .end { text-anchor: end }
        .middle { text-anchor: middle }
        </style>
        <rect width='%1$s' height='%2$s' rx='6' fill='white'/>
        %3$s</svg>
        """
        .formatted(WIDTH, height, shapes);
  }
}
