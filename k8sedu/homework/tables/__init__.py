"""Read and write tables in text files, workbooks and web pages."""
