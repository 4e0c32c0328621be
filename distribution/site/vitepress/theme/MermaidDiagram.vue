<script>
import { useData, withBase } from "vitepress";
import { onMounted, ref, watch } from "vue";

let loading;
let nextId = 0;

/** Loads the site's own copy of Mermaid when the first diagram needs it. */
function loadMermaid() {
  loading ??= new Promise((resolve, reject) => {
    const script = document.createElement("script");
    script.src = withBase("/mermaid.tiny.js");
    script.onload = () => resolve(window.mermaid);
    script.onerror = reject;
    document.head.append(script);
  });
  return loading;
}
</script>

<script setup>
const props = defineProps({ source: String });
const { isDark } = useData();
const svg = ref("");

async function draw() {
  const mermaid = await loadMermaid();
  mermaid.initialize({ startOnLoad: false, theme: isDark.value ? "dark" : "neutral" });
  svg.value = (await mermaid.render(`diagram-${nextId++}`, decodeURIComponent(props.source))).svg;
}

onMounted(draw);
watch(isDark, draw);
</script>

<template>
  <div class="diagram" v-html="svg" />
</template>
