// What is being written: it outlasts a look at another view, and other views may begin it.

const draftIn = key => ({
  get: () => sessionStorage.getItem(key),
  set: text => sessionStorage.setItem(key, text),
  forget: () => sessionStorage.removeItem(key),
});

export const draft = draftIn("pipeline-draft");
export const queryDraft = draftIn("pipeline-query-draft");
export const chartDraft = draftIn("pipeline-chart-draft");
export const streamDraft = draftIn("pipeline-stream-draft");
