"""One module for each family of a handler's calls. Begin with Task and AsyncTask, which offer them."""
