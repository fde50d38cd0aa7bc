<!-- A block of the language mermaid. It shows its source until the diagram is drawn. -->
<script setup>
import { useData } from 'vitepress'
import { computed, onMounted, ref, watch } from 'vue'
import { draw } from './mermaid.js'

const props = defineProps({ source: String })
const { isDark } = useData()
const text = computed(() => decodeURIComponent(props.source))
const svg = ref('')

// Below this scale, the labels are unreadable, so a wide diagram scrolls instead.
const minScale = 0.65
const minWidth = computed(() => minScale * (svg.value.match(/viewBox="\S+ \S+ (\S+)/)?.[1] ?? 0))

onMounted(() => watch([text, isDark], async () => (svg.value = await draw(text.value, isDark.value)), { immediate: true }))
</script>

<template>
  <div class="diagram">
    <div v-if="svg" :style="{ minWidth: `${minWidth}px` }" v-html="svg" />
    <pre v-else>{{ text }}</pre>
  </div>
</template>
