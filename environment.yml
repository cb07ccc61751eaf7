# For conda and for Binder: the same packages as the extra `lab`, from conda-forge. tests/project/test_environment.py keeps it in step.
name: k8sedu
channels:
  - conda-forge
dependencies:
  - python>=3.14,<3.16
  - anywidget>=0.11
  - chardet>=7.4.3
  - click>=8.3.1
  - cloudpickle>=3.1.2
  - cryptography>=47
  - dateparser>=1.4.3
  - filelock>=4.2
  - fonttools>=4.62.1
  - ipython>=9.12
  - ipywidgets>=8.1.9
  - loky>=3.5.6,<4
  - matplotlib-base>=3.10.8
  - mistune>=3.3.4
  - networkx>=3.6.1
  - numpy>=2.4.6
  - pandas>=3.0.2
  - pillow>=12.2
  - pyjwt>=2.15.1
  - pyyaml>=6.0.3
  - simpy>=4.1.2,<4.2
  - tqdm>=4.67.3
  - traitlets>=5.14.3
  - wcwidth>=0.6
  - ipykernel>=7.4
  - jupyterlab>=4.6.4,<5
  - nbclient>=0.11
  - nbformat>=5.11.1
  - pip
  - pip:
      - --editable .
