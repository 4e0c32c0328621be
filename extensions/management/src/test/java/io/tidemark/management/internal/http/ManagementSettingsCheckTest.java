package io.tidemark.management.internal.http;

import static org.assertj.core.api.Assertions.assertThatNoException;

import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.settings.SettingsCheck;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

class ManagementSettingsCheckTest {
  @Test
  void the_check_runs_without_the_optional_http_libraries() throws Exception {
    try (URLClassLoader loader = new ModuleWithoutHttp()) {
      Constructor<?> constructor =
          loader.loadClass(ManagementSettingsCheck.class.getName()).getDeclaredConstructor();
      constructor.setAccessible(true);
      SettingsCheck check = (SettingsCheck) constructor.newInstance();

      assertThatNoException().isThrownBy(() -> check.validate(ConfigFactory.load(), loader));
    }
  }

  /** Loads this module's classes again, and hides the classes of Akka HTTP from them. */
  private static final class ModuleWithoutHttp extends URLClassLoader {
    ModuleWithoutHttp() {
      super(
          new URL[] {
            ManagementSettingsCheck.class.getProtectionDomain().getCodeSource().getLocation()
          },
          ManagementSettingsCheck.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.startsWith("io.tidemark.management.")) {
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
      }
      if (name.contains(".http.")) {
        throw new ClassNotFoundException(name);
      }
      return super.loadClass(name, resolve);
    }
  }
}
